#include "supervisor/daemon/idle.h"

#include <time.h>

#include "proto/base/limits.h"
#include "supervisor/base/memory.h"

static uint64_t process_cpu_ms(void)
{
    struct timespec t = {0};
    (void)clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &t);
    return (uint64_t)t.tv_sec * 1000 + (uint64_t)t.tv_nsec / 1000000;
}

static void look_later(struct idle *i)
{
    i->cpu_ms = process_cpu_ms();
    loop_after(i->loop, &i->look, MEMORY_IDLE_MS);
}

static void return_run(struct work *w)
{
    (void)w;
    memory_return();
}

static void return_done(struct work *w)
{
    look_later(CONTAINER_OF(w, struct idle, work));
}

/* Other threads wait for malloc's locks meanwhile: so only when the work is over, and once. */
static void look_run(struct task *t)
{
    struct idle *i = CONTAINER_OF(t, struct idle, look);
    bool was_busy = i->was_busy;

    i->was_busy = (process_cpu_ms() - i->cpu_ms) * 100 > (uint64_t)MEMORY_IDLE_MS * MEMORY_IDLE_PERCENT;
    if (was_busy && !i->was_busy) {
        i->work = (struct work){.run = return_run, .done = return_done};
        loop_elsewhere(i->loop, WORKER_READ, &i->work);
    } else {
        look_later(i);
    }
}

void idle_watch(struct idle *i, struct loop *loop)
{
    *i = (struct idle){.loop = loop, .look.run = look_run, .was_busy = true};
    look_later(i);
}
