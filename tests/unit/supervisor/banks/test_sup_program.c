/* Endpoints of a program that has the node inside: one in memory that keeps its promises, and those that break one. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <pthread.h>
#include <stdio.h>
#include <string.h>

#include "proto/base/mem.h"
#include "shardgate/node.h"
#include "supervisor/config/cluster_yaml.h"
#include "supervisor/banks/agent/kind.h"

#define FILES_COUNT 64
#define RACERS 8 /* That want one name at once (supervisor/embed/conform.c). */

enum fault {
    NO_FAULT,
    CREATES_TWICE,
    REPLACES,
    KEEPS_OLD_NAME,
    IS_NOT_ATOMIC, /* Who look at once all see a free name. */
    LOSES_BYTES,
    KNOWS_NO_ABSENCE,
    FAULTS
};

struct place {
    enum fault fault;
    pthread_mutex_t lock;
    pthread_barrier_t all; /* Of those that look at once. */
    struct stored {
        char path[256];
        uint8_t *data;
        size_t size;
    } files[FILES_COUNT];
};

static struct stored *find(struct place *p, const struct shardgate_file *f)
{
    char path[256];
    (void)snprintf(path, sizeof path, "%s/%s", f->dir, f->name);
    for (size_t i = 0; i < FILES_COUNT; i++) {
        if (strcmp(p->files[i].path, path) == 0) {
            return &p->files[i];
        }
    }
    return NULL;
}

static void lock(struct place *p)
{
    (void)pthread_mutex_lock(&p->lock);
}

static int unlock(struct place *p, int answer)
{
    (void)pthread_mutex_unlock(&p->lock);
    return answer;
}

static void put(struct place *p, const struct shardgate_file *f, const void *data, size_t size)
{
    struct stored *s = find(p, f);
    for (size_t i = 0; s == NULL && i < FILES_COUNT; i++) {
        s = p->files[i].path[0] == '\0' ? &p->files[i] : NULL;
    }
    assert_non_null(s);
    mem_free(s->data);
    (void)snprintf(s->path, sizeof s->path, "%s/%s", f->dir, f->name);
    s->data = mem_alloc(size);
    memcpy(s->data, data, size);
    s->size = size;
}

static void drop(struct stored *s)
{
    mem_free(s->data);
    *s = (struct stored){.size = 0};
}

static int create(void *impl, const struct shardgate_file *f, const void *data, size_t size, char *why)
{
    struct place *p = impl;
    (void)why;
    lock(p);
    bool is_there = find(p, f) != NULL;
    if (p->fault == IS_NOT_ATOMIC && size >= 1 && size <= RACERS &&
        strcmp(f->name + strlen(f->name) - 2, "-4") == 0) {
        (void)unlock(p, 0);
        (void)pthread_barrier_wait(&p->all);
        lock(p);
    }
    if (is_there && p->fault != CREATES_TWICE) {
        return unlock(p, SHARDGATE_BANK_EXISTS);
    }
    put(p, f, data, p->fault == LOSES_BYTES && size > 0 ? size - 1 : size);
    return unlock(p, SHARDGATE_BANK_DONE);
}

static int look(void *impl, const struct shardgate_file *f, uint64_t *size, char *why)
{
    struct place *p = impl;
    lock(p);
    const struct stored *s = find(p, f);
    if (s == NULL && p->fault == KNOWS_NO_ABSENCE) {
        (void)snprintf(why, SHARDGATE_WHY_SIZE, "the place is asleep");
        return unlock(p, SHARDGATE_BANK_DOUBT);
    }
    *size = s != NULL ? s->size : 0;
    return unlock(p, s != NULL ? SHARDGATE_BANK_DONE : SHARDGATE_BANK_ABSENT);
}

static int rename_it(void *impl, const struct shardgate_file *from, const struct shardgate_file *to,
                     char *why)
{
    struct place *p = impl;
    (void)why;
    lock(p);
    struct stored *s = find(p, from);
    if (s == NULL) {
        return unlock(p, SHARDGATE_BANK_ABSENT);
    }
    if (find(p, to) != NULL && p->fault != REPLACES) {
        return unlock(p, SHARDGATE_BANK_EXISTS);
    }
    put(p, to, s->data, s->size);
    if (p->fault != KEEPS_OLD_NAME) {
        drop(s);
    }
    return unlock(p, SHARDGATE_BANK_DONE);
}

static int remove_it(void *impl, const struct shardgate_file *f, char *why)
{
    struct place *p = impl;
    (void)why;
    lock(p);
    struct stored *s = find(p, f);
    if (s == NULL) {
        return unlock(p, SHARDGATE_BANK_ABSENT);
    }
    drop(s);
    return unlock(p, SHARDGATE_BANK_DONE);
}

static int read_it(void *impl, const struct shardgate_file *f, uint64_t from, void *buffer, size_t size,
                   size_t *got, char *why)
{
    struct place *p = impl;
    (void)why;
    lock(p);
    const struct stored *s = find(p, f);
    if (s == NULL) {
        return unlock(p, SHARDGATE_BANK_ABSENT);
    }
    *got = from >= s->size ? 0 : s->size - from < size ? s->size - from : size;
    memcpy(buffer, s->data + from, *got);
    return unlock(p, SHARDGATE_BANK_DONE);
}

static struct shardgate_endpoint endpoint_of(struct place *p, enum fault fault)
{
    *p = (struct place){.fault = fault, .lock = PTHREAD_MUTEX_INITIALIZER};
    assert_int_equal(pthread_barrier_init(&p->all, NULL, RACERS), 0);
    return (struct shardgate_endpoint){.struct_size = sizeof(struct shardgate_endpoint),
                                       .name = "memory",
                                       .impl = p,
                                       .create = create,
                                       .look = look,
                                       .rename = rename_it,
                                       .remove = remove_it,
                                       .read = read_it};
}

static size_t count(const struct place *p)
{
    size_t n = 0;
    for (size_t i = 0; i < FILES_COUNT; i++) {
        n += p->files[i].path[0] != '\0';
    }
    return n;
}

static void release(struct place *p)
{
    (void)pthread_barrier_destroy(&p->all);
    for (size_t i = 0; i < FILES_COUNT; i++) {
        drop(&p->files[i]);
    }
}

/* --- The check that programs run --------------------------------------------------------------- */

static void a_good_endpoint_passes_and_is_clean(void **state)
{
    (void)state;
    struct place p;
    const struct shardgate_endpoint e = endpoint_of(&p, NO_FAULT);
    struct shardgate_error error = SHARDGATE_ERROR_INIT;
    assert_int_equal(shardgate_endpoint_check(&e, "staging", "inbox", &error), SHARDGATE_OK);
    assert_string_equal(error.text, "");
    assert_int_equal(count(&p), 0);
    release(&p);
}

static void each_broken_promise_is_found(void **state)
{
    (void)state;
    static const char *const said[FAULTS] = {
        [CREATES_TWICE] = "promise 1: create an existing name: got DONE, expected EXISTS",
        [REPLACES] = "promise 2: rename to an existing name",
        [KEEPS_OLD_NAME] = "promise 2: look up the old name",
        [IS_NOT_ATOMIC] = "promise 1: concurrent creates of one name",
        [LOSES_BYTES] = "look up a new file: the size is",
        [KNOWS_NO_ABSENCE] = "the place is asleep",
    };
    for (enum fault fault = CREATES_TWICE; fault < FAULTS; fault++) {
        struct place p;
        const struct shardgate_endpoint e = endpoint_of(&p, fault);
        struct shardgate_error error = SHARDGATE_ERROR_INIT;
        assert_int_equal(shardgate_endpoint_check(&e, "staging", "inbox", &error), SHARDGATE_REFUSED);
        assert_non_null(strstr(error.text, said[fault]));
        release(&p);
    }
}

/* --- As the node uses it ------------------------------------------------------------------------- */

struct use {
    struct place place;
    struct shardgate_endpoint e;
    struct bank_node node;
    struct endpoint_settings settings;
};

static void use_begin(struct use *u, enum fault fault)
{
    u->e = endpoint_of(&u->place, fault);
    u->node = (struct bank_node){.name = "n1", .secrets_dir = "", .programs = &u->e, .programs_count = 1};
    u->settings = (struct endpoint_settings){.name = span_str("memory"),
                                             .kind = ENDPOINT_PROGRAM,
                                             .staging_dir = span_str("staging"),
                                             .drop_dir = span_str("inbox"),
                                             .confirm = CONFIRM_HASH};
}

static struct bank_request request(const struct use *u, enum bank_op op)
{
    return (struct bank_request){.op = op,
                                 .endpoint = &u->settings,
                                 .place = BANK_STAGING,
                                 .name = "F.part",
                                 .to_place = BANK_DROP,
                                 .to_name = "F",
                                 .data = span_str("101 and so on")};
}

static enum bank_answer execute(const struct use *u, struct bank_request *r)
{
    void *session = NULL;
    bank_program.execute(r, &session, &u->node);
    assert_null(session);
    return r->answer;
}

static void a_file_goes_its_way(void **state)
{
    (void)state;
    struct use u;
    use_begin(&u, NO_FAULT);
    static const struct {
        enum bank_op op;
        enum bank_answer answer;
    } steps[] = {{BANK_PROBE, BANK_OK},      {BANK_STAT, BANK_ABSENT}, {BANK_CREATE, BANK_OK},
                 {BANK_CREATE, BANK_EXISTS}, {BANK_STAT, BANK_OK},     {BANK_RENAME, BANK_OK},
                 {BANK_RENAME, BANK_ABSENT}, {BANK_SYNC, BANK_OK},     {BANK_REMOVE, BANK_ABSENT},
                 {BANK_LIST, BANK_FAILED},   {BANK_KEYS, BANK_FAILED}};
    for (size_t i = 0; i < sizeof steps / sizeof steps[0]; i++) {
        struct bank_request r = request(&u, steps[i].op);
        assert_int_equal(execute(&u, &r), steps[i].answer);
        assert_int_equal(r.text[0] != '\0', steps[i].answer == BANK_FAILED);
        assert_true(r.op != BANK_PROBE || r.found == BANK_CLASS_FULL);
    }
    assert_int_equal(count(&u.place), 1);
    struct bank_request r = request(&u, BANK_READ);
    r.place = BANK_DROP;
    (void)snprintf(r.name, sizeof r.name, "F");
    r.from = 4;
    r.max_bytes = 3;
    assert_int_equal(execute(&u, &r), BANK_OK);
    assert_true(span_is(span_bytes(&r.content), "and"));
    assert_true(r.is_cut);
    bytes_release(&r.content);
    release(&u.place);
}

static void what_can_be_seen_is_looked_at(void **state)
{
    (void)state;
    struct use u;
    use_begin(&u, LOSES_BYTES);
    struct bank_request r = request(&u, BANK_CREATE);
    assert_int_equal(execute(&u, &r), BANK_DOUBT);
    release(&u.place);
    use_begin(&u, CREATES_TWICE);
    r = request(&u, BANK_PROBE);
    assert_int_equal(execute(&u, &r), BANK_FAILED);
    assert_int_equal(r.found, BANK_CLASS_NONE);
    release(&u.place);
}

/* A node that runs by itself, or in another program: nothing is known, so that another one leads. */
static void a_node_without_the_program_fails(void **state)
{
    (void)state;
    struct use u;
    use_begin(&u, NO_FAULT);
    u.node.programs_count = 0;
    struct bank_request r = request(&u, BANK_PROBE);
    assert_int_equal(execute(&u, &r), BANK_FAILED);
    assert_int_equal(r.found, BANK_CLASS_UNKNOWN);
    assert_non_null(strstr(r.text, "does not provide endpoint memory"));
}

/* With its own keys only, and printed so that reading it gives the same. */
static void it_stands_in_the_configuration(void **state)
{
    static const char yaml[] = "endpoints:\n  a: {kind: program, drop_dir: in, staging_dir: st}\n";
    struct arena a = ARENA_INIT;
    struct cluster_settings c, again;
    struct bytes text = BYTES_NONE;
    char why[640] = "";
    (void)state;
    assert_int_equal(cluster_yaml_parse(span_str(yaml), "t", &a, &c, why, sizeof why), SG_OK);
    assert_int_equal(c.endpoints[0].kind, ENDPOINT_PROGRAM);
    assert_int_equal(c.endpoints[0].confirm, CONFIRM_SIZE);
    cluster_yaml_print(&c, &text);
    assert_int_equal(cluster_yaml_parse(span_bytes(&text), "t", &a, &again, why, sizeof why), SG_OK);
    assert_int_equal(again.endpoints[0].kind, ENDPOINT_PROGRAM);
    static const char wrong[] =
        "endpoints:\n  a: {kind: program, drop_dir: in, staging_dir: st, rename: v3}\n";
    assert_int_equal(cluster_yaml_parse(span_str(wrong), "t", &a, &c, why, sizeof why), SG_INVALID);
    assert_non_null(strstr(why, "rename"));
    bytes_release(&text);
    arena_release(&a);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_good_endpoint_passes_and_is_clean),
        cmocka_unit_test(each_broken_promise_is_found),
        cmocka_unit_test(a_file_goes_its_way),
        cmocka_unit_test(what_can_be_seen_is_looked_at),
        cmocka_unit_test(a_node_without_the_program_fails),
        cmocka_unit_test(it_stands_in_the_configuration),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
