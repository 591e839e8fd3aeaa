#include "supervisor/cli/offline/offline.h"

#include <dirent.h>
#include <errno.h>
#include <jansson.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "proto/audit.h"
#include "proto/base/logger.h"
#include "proto/base/mem.h"
#include "supervisor/base/shell.h"
#include "supervisor/cli/args.h"
#include "supervisor/cli/offline/exported.h"
#include "supervisor/cli/output/table.h"
#include "supervisor/verbs/table.h"

#define LAST_WORDS_SIZE 1024
#define PATH_SIZE 4096

struct lanes {
    const char *dir;
    unsigned numbers[LANES_MAX];
    size_t count;
};

static enum sg_err fail(struct arena *a, struct reply *out, enum sg_err err, const char *text)
{
    *out = (struct reply){.err = err, .text = arena_dup(a, span_str(text))};
    return err;
}

/* --- The child -------------------------------------------------------------------------- */

/* Shared with the parent: the last log line, such as LMDB's reason to abort. */
static void remember(void *impl, enum log_level level, const char *line)
{
    if (level >= LOG_WARN) {
        (void)snprintf(impl, LAST_WORDS_SIZE, "%s", line);
    }
}

/* A fault ends the child at once, whatever handlers its parent had. */
static void default_signals(void)
{
    static const int faults[] = {SIGSEGV, SIGBUS, SIGABRT, SIGFPE, SIGILL};
    for (size_t i = 0; i < sizeof faults / sizeof faults[0]; i++) {
        (void)signal(faults[i], SIG_DFL);
    }
}

static _Noreturn void child(const char *lane_dir, const struct request *r, bool is_alone, int fd,
                            char *last_words)
{
    const struct rlimit no_core = {0, 0};
    const struct rlimit cpu = {OFFLINE_CPU_MAX_S, OFFLINE_CPU_MAX_S};
    struct bytes reply = BYTES_NONE;
    enum lane_found found;
    size_t at = 0;

    (void)setrlimit(RLIMIT_CORE, &no_core);
    (void)setrlimit(RLIMIT_CPU, &cpu);
    default_signals();
    logger_set_sink(remember, last_words, NULL);
    found = offline_read(lane_dir, r, is_alone, &reply);
    while (at < reply.n) {
        ssize_t n = write(fd, reply.p + at, reply.n - at);
        if (n < 0 && errno != EINTR) {
            _exit(EXIT_FAILURE);
        }
        at += n > 0 ? (size_t)n : 0;
    }
    _exit((int)found);
}

/* --- The parent -------------------------------------------------------------------------- */

static void read_to_end(int fd, struct bytes *out)
{
    static const size_t piece = 64u << 10;
    ssize_t n;

    do {
        uint8_t *room = bytes_extend(out, piece);
        n = read(fd, room, piece);
        out->n -= n > 0 ? piece - (size_t)n : piece;
    } while (n > 0 || (n < 0 && errno == EINTR));
}

static int wait_for(pid_t pid)
{
    int status = 0;
    while (waitpid(pid, &status, 0) < 0) {
        CHECK(errno == EINTR);
    }
    return status;
}

static enum sg_err died(const char *lane_dir, int status, const char *last_words, struct arena *a,
                        struct reply *out)
{
    int signo = WIFSIGNALED(status) ? WTERMSIG(status) : 0;
    return fail(a, out, SG_CORRUPT,
                arena_printf(a,
                             "cannot read %s: the reader stopped (%s%s%s). The file is damaged or truncated. "
                             "Use another node's data directory",
                             lane_dir, signo == 0 ? "internal error" : strsignal(signo),
                             last_words[0] == '\0' ? "" : " after ", last_words));
}

static enum lane_found end_of_child(pid_t pid, const char *lane_dir, struct span data, const char *last_words,
                                    bool *has_died, struct arena *a, struct reply *out)
{
    int status = wait_for(pid);
    int code = WIFEXITED(status) ? WEXITSTATUS(status) : -1;

    if (code == LANE_HAS_NOT) {
        return LANE_HAS_NOT;
    }
    if (code != LANE_ANSWERED && code != LANE_UNREADABLE) {
        *has_died = true;
        (void)died(lane_dir, status, last_words, a, out);
        return LANE_UNREADABLE;
    }
    if (reply_decode(arena_dup(a, data), a, out) != SG_OK) {
        (void)fail(a, out, SG_CORRUPT,
                   arena_printf(a, "cannot read %s: the data is invalid. Use another node's data directory",
                                lane_dir));
        return LANE_UNREADABLE;
    }
    return (enum lane_found)code;
}

static enum lane_found ask_child(const char *lane_dir, const struct request *r, bool is_alone, bool *has_died,
                                 struct arena *a, struct reply *out)
{
    char *last_words = mmap(NULL, LAST_WORDS_SIZE, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    struct bytes data = BYTES_NONE;
    int fds[2] = {-1, -1};
    enum lane_found found = LANE_UNREADABLE;
    pid_t pid;

    CHECK(last_words != MAP_FAILED);
    if (pipe(fds) != 0) {
        (void)fail(a, out, SG_IO, arena_printf(a, "%s: %s", lane_dir, strerror(errno)));
        goto out;
    }
    (void)fflush(NULL);
    pid = fork();
    if (pid == 0) {
        (void)close(fds[0]);
        child(lane_dir, r, is_alone, fds[1], last_words);
    }
    (void)close(fds[1]);
    if (pid < 0) {
        (void)fail(a, out, SG_IO, arena_printf(a, "%s: %s", lane_dir, strerror(errno)));
    } else {
        read_to_end(fds[0], &data);
        found = end_of_child(pid, lane_dir, span_bytes(&data), last_words, has_died, a, out);
    }
    (void)close(fds[0]);
    bytes_release(&data);
out:
    (void)munmap(last_words, LAST_WORDS_SIZE);
    return found;
}

/* One lane, in a child. What ends that may lie in the first lane, which it asks, too: then the lane is asked alone. */
static enum lane_found ask_lane(const char *lane_dir, const struct request *r, struct arena *a,
                                struct reply *out)
{
    bool has_died = false;
    enum lane_found found = ask_child(lane_dir, r, false, &has_died, a, out);
    return has_died ? ask_child(lane_dir, r, true, &has_died, a, out) : found;
}

/* --- Lanes -------------------------------------------------------------------------------- */

static int by_number(const void *a, const void *b)
{
    const unsigned *x = a;
    const unsigned *y = b;
    return *x < *y ? -1 : *x > *y;
}

static void lane_note(struct lanes *l, const char *name)
{
    static const char prefix[] = "lane-";
    uint64_t number;

    if (strncmp(name, prefix, sizeof prefix - 1) == 0 && args_number(name + sizeof prefix - 1, &number) &&
        number < LANES_MAX && l->count < LANES_MAX) {
        l->numbers[l->count++] = (unsigned)number;
    }
}

static enum sg_err lanes_find(const char *dir, struct lanes *l, struct arena *a, struct reply *out)
{
    DIR *d = opendir(dir);
    struct dirent *entry;

    *l = (struct lanes){.dir = dir};
    if (d == NULL) {
        return fail(a, out, errno == ENOENT ? SG_NOTFOUND : SG_IO,
                    arena_printf(a, "%s: %s", dir, strerror(errno)));
    }
    while ((entry = readdir(d)) != NULL) {
        lane_note(l, entry->d_name);
    }
    (void)closedir(d);
    if (l->count == 0) {
        bool is_parent = access(arena_printf(a, "%s/data/lane-0", dir), F_OK) == 0;
        return fail(
            a, out, SG_NOTFOUND,
            arena_printf(a, "%s is not a node's data directory (data_dir): it has no lane-0 subdirectory%s",
                         dir, is_parent ? ". Use its subdirectory named data" : ""));
    }
    qsort(l->numbers, l->count, sizeof l->numbers[0], by_number);
    return SG_OK;
}

static void lane_path(const struct lanes *l, size_t i, char out[PATH_SIZE])
{
    (void)snprintf(out, PATH_SIZE, "%s/lane-%u", l->dir, l->numbers[i]);
}

/* --- One shard ------------------------------------------------------------------------------ */

/* A lane that cannot be read might be the one that holds it: that is the answer
 * unless another lane has the shard. */
static enum sg_err ask_shard(const struct lanes *l, const struct request *r, struct arena *a,
                             struct reply *out)
{
    struct reply damage = {.err = SG_OK};
    char aba[ABA_TEXT_SIZE];
    char path[PATH_SIZE];

    for (size_t i = 0; i < l->count; i++) {
        enum lane_found found;
        lane_path(l, i, path);
        found = ask_lane(path, r, a, out);
        if (found == LANE_ANSWERED) {
            return out->err;
        }
        if (found == LANE_UNREADABLE && damage.err == SG_OK) {
            damage = *out;
        }
    }
    if (damage.err != SG_OK) {
        *out = damage;
        return out->err;
    }
    if (r->routing_number.n == AUDIT_GROUP) {
        return fail(a, out, SG_NOTFOUND,
                    arena_printf(a, "%s has no audit trail. Try another node's data directory", l->dir));
    }
    char word[SHELL_WORD_SIZE(PATH_SIZE_MAX)];
    return fail(
        a, out, SG_NOTFOUND,
        arena_printf(a, "%s has no replica of %s. List its shards with 'shardgate shards list --data-dir %s'",
                     l->dir, aba_text(r->routing_number, aba), shell_word(l->dir, word, sizeof word)));
}

/* --- Of all lanes: shards list, journal dump ------------------------------------------------- */

static int by_routing_number(const void *a, const void *b)
{
    json_t *const *x = a;
    json_t *const *y = b;
    const char *m = json_string_value(json_object_get(*x, "routing_number"));
    const char *n = json_string_value(json_object_get(*y, "routing_number"));
    return strcmp(m == NULL ? "" : m, n == NULL ? "" : n);
}

static json_t *sorted(json_t *rows)
{
    size_t count = json_array_size(rows);
    json_t **all = mem_zalloc(count, sizeof *all);
    json_t *out = json_array();

    for (size_t i = 0; i < count; i++) {
        all[i] = json_array_get(rows, i);
    }
    if (count > 0) {
        qsort(all, count, sizeof *all, by_routing_number);
    }
    for (size_t i = 0; i < count; i++) {
        (void)json_array_append(out, all[i]);
    }
    mem_free(all);
    json_decref(rows);
    return out;
}

static void note_damage(json_t *damaged, const char *lane, struct span text)
{
    CHECK(text.n > 0); /* fail() and the child always say why. */
    (void)json_array_append_new(damaged, json_pack("{s:s,s:o}", "lane", lane, "text", table_json(text)));
}

/* Adds the lane's rows, or its damage; returns the worst of its errors. */
static enum sg_err add_lane(const char *path, const struct request *r, struct arena *a, const char *key,
                            json_t *rows, json_t *damaged)
{
    const char *lane = strrchr(path, '/') + 1;
    struct reply reply = {.err = SG_OK};
    json_t *document;

    (void)ask_lane(path, r, a, &reply); /* Of no shard in particular: it always has a reply. */
    if (reply.err == SG_OK || reply.json.n > 0) {
        document = json_loadb((const char *)reply.json.p, reply.json.n, 0, NULL);
        CHECK(document != NULL); /* Our own child made it. */
        (void)json_array_extend(rows, json_object_get(document, key));
        json_decref(document);
    }
    if (reply.err != SG_OK) {
        note_damage(damaged, lane, reply.text);
    }
    return reply.err;
}

/* key: of the rows in the document. */
static enum sg_err list_rows(const struct lanes *l, const struct request *r, const char *key, struct arena *a,
                             struct reply *out)
{
    json_t *rows = json_array();
    json_t *damaged = json_array();
    enum sg_err worst = SG_OK;
    char path[PATH_SIZE];
    json_t *document;
    char *text;

    for (size_t i = 0; i < l->count; i++) {
        enum sg_err err;
        lane_path(l, i, path);
        err = add_lane(path, r, a, key, rows, damaged);
        worst = err == SG_CORRUPT || worst == SG_OK ? err : worst;
    }
    rows = r->kind == REQUEST_SHARDS_LIST ? sorted(rows) : rows;
    document = json_pack("{s:i,s:s,s:o,s:o}", "v", 1, "answered_by", l->dir, key, rows, "damaged", damaged);
    CHECK(document != NULL);
    text = json_dumps(document, JSON_COMPACT);
    CHECK(text != NULL);
    *out = (struct reply){.err = worst, .json = arena_dup(a, span_str(text))};
    if (worst != SG_OK) {
        const json_t *first = json_array_get(json_object_get(document, "damaged"), 0);
        out->text = span_str(arena_printf(a, "%s. The output shows only what could be read",
                                          json_string_value(json_object_get(first, "text"))));
    }
    free(text); /* jansson's own allocator. */
    json_decref(document);
    return worst;
}

enum sg_err offline_call(const char *dir, const struct request *r, struct arena *a, struct reply *out)
{
    struct lanes l;
    if (exported_is(dir)) {
        return exported_call(dir, r, a, out);
    }
    enum sg_err err = lanes_find(dir, &l, a, out);

    if (err != SG_OK) {
        return err;
    }
    if (r->kind == REQUEST_NONE) {
        return list_rows(&l, r, request_flag(r, OFFLINE_CHECK) ? "groups" : "records", a, out);
    }
    if (verb_facts(r->kind)->where == VERB_AUDIT) {
        struct request trail = *r;
        trail.routing_number.n = AUDIT_GROUP;
        return ask_shard(&l, &trail, a, out);
    }
    return r->kind == REQUEST_SHARDS_LIST ? list_rows(&l, r, "shards", a, out) : ask_shard(&l, r, a, out);
}
