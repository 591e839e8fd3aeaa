/* Does an endpoint of a program keep what shardgate/node.h wants it to promise? Against its functions alone: no node runs. */
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <sys/random.h>

#include "proto/base/check.h"
#include "proto/base/mem.h"
#include "shardgate/node.h"
#include "supervisor/client/public.h"
#include "supervisor/net/workers.h"

#define RACERS 8 /* Threads that want one name. */
#define ROUNDS 20
#define NAME_ROOM 64
#define LARGE_BYTES (3u << 20)

struct trial {
    const struct shardgate_endpoint *e;
    const char *staging, *drop;
    char token[17]; /* In all of its names, so that nobody else has one. */
    char what[400]; /* The promise that was broken; "": none. */
};

static const char *answer_name(int answer)
{
    static const char *const names[] = {"an unknown result", "DONE", "ABSENT", "EXISTS", "FAILED", "DOUBT"};
    return answer >= SHARDGATE_BANK_DONE && answer <= SHARDGATE_BANK_DOUBT ? names[answer] : names[0];
}

/* Notes the first promise that is broken. */
static bool expect(struct trial *t, const char *what, int answer, int wanted, const char *why)
{
    if (answer != wanted && t->what[0] == '\0') {
        (void)snprintf(t->what, sizeof t->what, "%s: got %s, expected %s%s%.200s", what, answer_name(answer),
                       answer_name(wanted), why[0] != '\0' ? ": " : "", why);
    }
    return answer == wanted;
}

static void name_it(const struct trial *t, unsigned number, char out[NAME_ROOM])
{
    (void)snprintf(out, NAME_ROOM, "check-%s-%u", t->token, number);
}

static bool create(struct trial *t, const char *what, struct shardgate_file file, size_t size, int wanted)
{
    char why[SHARDGATE_WHY_SIZE] = "";
    uint8_t *data = mem_alloc(size);
    memset(data, 'x', size);
    int answer = t->e->create(t->e->impl, &file, data, size, why);
    mem_free(data);
    return expect(t, what, answer, wanted, why);
}

/* size is that of the file, when it is wanted to be there. */
static bool look(struct trial *t, const char *what, struct shardgate_file file, int wanted, uint64_t size)
{
    char why[SHARDGATE_WHY_SIZE] = "";
    uint64_t found = 0;
    int answer = t->e->look(t->e->impl, &file, &found, why);
    if (!expect(t, what, answer, wanted, why)) {
        return false;
    }
    if (wanted == SHARDGATE_BANK_DONE && found != size) {
        (void)snprintf(t->what, sizeof t->what, "%s: the size is %llu, expected %llu", what,
                       (unsigned long long)found, (unsigned long long)size);
        return false;
    }
    return true;
}

static bool rename_it(struct trial *t, const char *what, struct shardgate_file from, struct shardgate_file to,
                      int wanted)
{
    char why[SHARDGATE_WHY_SIZE] = "";
    return expect(t, what, t->e->rename(t->e->impl, &from, &to, why), wanted, why);
}

static bool remove_it(struct trial *t, const char *what, struct shardgate_file file, int wanted)
{
    char why[SHARDGATE_WHY_SIZE] = "";
    return expect(t, what, t->e->remove(t->e->impl, &file, why), wanted, why);
}

/* --- One after the other ---------------------------------------------------------------------- */

static bool try_life(struct trial *t)
{
    char name[NAME_ROOM];
    char other[NAME_ROOM];
    name_it(t, 1, name);
    name_it(t, 2, other);
    const struct shardgate_file staged = {t->staging, name};
    const struct shardgate_file second = {t->staging, other};
    const struct shardgate_file delivered = {t->drop, name};
    return look(t, "look up a nonexistent name", staged, SHARDGATE_BANK_ABSENT, 0) &&
           remove_it(t, "remove a nonexistent name", staged, SHARDGATE_BANK_ABSENT) &&
           rename_it(t, "rename a nonexistent name", staged, delivered, SHARDGATE_BANK_ABSENT) &&
           create(t, "create a file", staged, LARGE_BYTES, SHARDGATE_BANK_DONE) &&
           look(t, "look up a new file", staged, SHARDGATE_BANK_DONE, LARGE_BYTES) &&
           create(t, "checking that create never overwrites, promise 1: create an existing name", staged, 5,
                  SHARDGATE_BANK_EXISTS) &&
           look(t, "checking that create never overwrites, promise 1: look up a file after a second create",
                staged, SHARDGATE_BANK_DONE, LARGE_BYTES) &&
           rename_it(t, "rename into drop_dir", staged, delivered, SHARDGATE_BANK_DONE) &&
           look(t, "checking that rename is atomic, promise 2: look up the old name", staged,
                SHARDGATE_BANK_ABSENT, 0) &&
           look(t, "checking that rename is atomic, promise 2: look up the new name", delivered,
                SHARDGATE_BANK_DONE, LARGE_BYTES) &&
           create(t, "create an empty file", second, 0, SHARDGATE_BANK_DONE) &&
           rename_it(t, "checking that rename never overwrites, promise 2: rename to an existing name",
                     second, delivered, SHARDGATE_BANK_EXISTS) &&
           look(
               t,
               "checking that rename never overwrites, promise 2: look up the file that must not be replaced",
               delivered, SHARDGATE_BANK_DONE, LARGE_BYTES) &&
           look(
               t,
               "checking that rename never overwrites, promise 2: look up the file that could not be renamed",
               second, SHARDGATE_BANK_DONE, 0) &&
           remove_it(t, "remove a file", second, SHARDGATE_BANK_DONE) &&
           remove_it(t, "remove a delivered file", delivered, SHARDGATE_BANK_DONE) &&
           look(t, "look up a removed file", delivered, SHARDGATE_BANK_ABSENT, 0);
}

struct search {
    const char *name;
    unsigned found_count;
};

static void on_name(void *names, const char *name)
{
    struct search *s = names;
    s->found_count += strcmp(name, s->name) == 0;
}

static bool try_reading(struct trial *t)
{
    char name[NAME_ROOM];
    char why[SHARDGATE_WHY_SIZE] = "";
    char room[8] = "";
    size_t got = 0;
    name_it(t, 3, name);
    const struct shardgate_file file = {t->staging, name};
    struct search search = {.name = name};
    if ((t->e->list == NULL && t->e->read == NULL) ||
        !create(t, "create a file to read", file, 5, SHARDGATE_BANK_DONE)) {
        return t->what[0] == '\0';
    }
    if (t->e->list != NULL) {
        int answer = t->e->list(t->e->impl, t->staging, on_name, &search, why);
        (void)expect(t, "list staging_dir", answer, SHARDGATE_BANK_DONE, why);
        if (t->what[0] == '\0' && search.found_count != 1) {
            (void)snprintf(t->what, sizeof t->what,
                           "list: an existing file is listed %u times, but the callback must list it once",
                           search.found_count);
        }
    }
    if (t->e->read != NULL) {
        int answer = t->e->read(t->e->impl, &file, 2, room, sizeof room, &got, why);
        (void)expect(t, "read a file", answer, SHARDGATE_BANK_DONE, why);
        if (t->what[0] == '\0' && (got != 3 || memcmp(room, "xxx", 3) != 0)) {
            (void)snprintf(t->what, sizeof t->what,
                           "read: expected \"xxx\" at offset 2 of \"xxxxx\", got other data of length %zu",
                           got);
        }
    }
    return remove_it(t, "remove a file that was read", file, SHARDGATE_BANK_DONE) && t->what[0] == '\0';
}

/* --- At once -------------------------------------------------------------------------------------- */

/* One of those that want the same name. */
struct racer {
    struct trial *trial;
    pthread_t thread;
    pthread_barrier_t *start;
    struct shardgate_file from, to; /* from.name NULL: it creates to, with size bytes. */
    size_t size;
    int answer;
    char own[NAME_ROOM], why[SHARDGATE_WHY_SIZE];
};

static void *race(void *arg)
{
    static const uint8_t data[RACERS + 1];
    struct racer *r = arg;
    const struct shardgate_endpoint *e = r->trial->e;
    (void)pthread_barrier_wait(r->start);
    r->answer = r->from.name == NULL ? e->create(e->impl, &r->to, data, r->size, r->why)
                                     : e->rename(e->impl, &r->from, &r->to, r->why);
    return NULL;
}

/* One is DONE, and it is his file that is there; to all others the name EXISTS. */
static bool judge(struct trial *t, const char *what, const struct racer *racers)
{
    const struct racer *winner = NULL;
    for (unsigned i = 0; i < RACERS; i++) {
        bool is_first = racers[i].answer == SHARDGATE_BANK_DONE && winner == NULL;
        winner = is_first ? &racers[i] : winner;
        if (!is_first && !expect(t, what, racers[i].answer, SHARDGATE_BANK_EXISTS, racers[i].why)) {
            return false;
        }
    }
    if (winner == NULL) {
        (void)snprintf(t->what, sizeof t->what,
                       "%s: the name was free, but every caller failed. Exactly one must succeed", what);
        return false;
    }
    return look(t, what, winner->to, SHARDGATE_BANK_DONE, winner->size);
}

static bool try_race(struct trial *t, bool renames)
{
    struct racer racers[RACERS];
    pthread_barrier_t start;
    char name[NAME_ROOM];
    const char *what =
        renames ? "checking that only one rename succeeds, promise 2: concurrent renames to one name"
                : "checking that only one create succeeds, promise 1: concurrent creates of one name";
    name_it(t, 4, name);
    const struct shardgate_file wanted = {renames ? t->drop : t->staging, name};
    CHECK(pthread_barrier_init(&start, NULL, RACERS) == 0);
    for (unsigned i = 0; i < RACERS; i++) {
        racers[i] = (struct racer){.trial = t, .start = &start, .to = wanted, .size = i + 1};
        name_it(t, 5 + i, racers[i].own);
        if (renames) {
            racers[i].from = (struct shardgate_file){t->staging, racers[i].own};
            (void)create(t, "create a file to rename", racers[i].from, racers[i].size, SHARDGATE_BANK_DONE);
        }
    }
    for (unsigned i = 0; i < RACERS; i++) {
        workers_thread(&racers[i].thread, race, &racers[i]);
    }
    for (unsigned i = 0; i < RACERS; i++) {
        CHECK(pthread_join(racers[i].thread, NULL) == 0);
    }
    (void)pthread_barrier_destroy(&start);
    bool is_good = t->what[0] == '\0' && judge(t, what, racers);
    for (unsigned i = 0; renames && i < RACERS; i++) {
        int left = racers[i].answer == SHARDGATE_BANK_DONE ? SHARDGATE_BANK_ABSENT : SHARDGATE_BANK_DONE;
        is_good = remove_it(t,
                            "checking that only one rename succeeds, promise 2: remove the source files "
                            "after concurrent renames",
                            racers[i].from, left) &&
                  is_good;
    }
    return remove_it(t, "remove the file left by the concurrent creates or renames", wanted,
                     SHARDGATE_BANK_DONE) &&
           is_good;
}

/* --- All of it ---------------------------------------------------------------------------------------- */

/* After a broken promise anything may be left. */
static void clean_up(const struct trial *t)
{
    char name[NAME_ROOM];
    char why[SHARDGATE_WHY_SIZE];
    for (unsigned i = 1; i < 5 + RACERS; i++) {
        name_it(t, i, name);
        const struct shardgate_file staged = {t->staging, name};
        const struct shardgate_file delivered = {t->drop, name};
        (void)t->e->remove(t->e->impl, &staged, why);
        (void)t->e->remove(t->e->impl, &delivered, why);
    }
}

int shardgate_endpoint_check(const struct shardgate_endpoint *endpoint, const char *staging_dir,
                             const char *drop_dir, struct shardgate_error *error)
{
    struct trial t = {.e = endpoint, .staging = staging_dir, .drop = drop_dir};
    uint64_t token;
    if (endpoint->struct_size < sizeof *endpoint || endpoint->create == NULL || endpoint->look == NULL ||
        endpoint->rename == NULL || endpoint->remove == NULL) {
        return public_fail(error, SG_INVALID,
                           "the endpoint is missing struct_size, create, look, rename or remove. Set all of "
                           "them in struct shardgate_endpoint");
    }
    CHECK(getrandom(&token, sizeof token, 0) == (ssize_t)sizeof token);
    (void)snprintf(t.token, sizeof t.token, "%016llx", (unsigned long long)token);
    bool is_good = try_life(&t) && try_reading(&t);
    for (unsigned i = 0; is_good && i < ROUNDS; i++) {
        is_good = try_race(&t, i % 2 == 1);
    }
    if (!is_good) {
        clean_up(&t);
    }
    return public_fail(error, is_good ? SG_OK : SG_REFUSED, t.what);
}
