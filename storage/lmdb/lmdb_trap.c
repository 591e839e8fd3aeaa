#include "storage/lmdb/lmdb_trap.h"

#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "proto/base/check.h"
#include "proto/base/limits.h"

#define STACK_SIZE 16384
#define LINE_SIZE 512

/* What this thread is doing inside of LMDB. */
struct doing {
    const struct lmdb_place *store; /* NULL: nothing. */
    const char *op;
    enum kv_table table;
    struct span key;
    bool has_stack;
    uint8_t stack[STACK_SIZE]; /* For the handler: the thread's own may be what broke. */
};

static _Thread_local struct doing doing;
static pthread_once_t once = PTHREAD_ONCE_INIT;
static const struct lmdb_place *_Atomic watched[LANES_MAX];
static _Atomic bool is_without_signals;

/* Everything below runs in the handler: no memory, no locks, no stdio. */

static size_t put_text(char *line, size_t at, const char *text)
{
    for (; *text != '\0' && at < LINE_SIZE; text++) {
        line[at++] = *text;
    }
    return at;
}

static size_t put_digits(char *line, size_t at, int64_t value, int digits)
{
    char text[20];
    for (int i = digits; i-- > 0; value /= 10) {
        text[i] = (char)('0' + value % 10);
    }
    text[digits] = '\0';
    return put_text(line, at, text);
}

/* As every log line begins; days by the civil calendar. */
static size_t put_time(char *line, size_t at)
{
    struct timespec now = {0};
    (void)clock_gettime(CLOCK_REALTIME, &now);
    int64_t days = now.tv_sec / 86400 + 719468; /* Since 0000-03-01. */
    int64_t era = days / 146097;
    int64_t of_era = days % 146097;
    int64_t year = (of_era - of_era / 1460 + of_era / 36524 - of_era / 146096) / 365;
    int64_t of_year = of_era - (365 * year + year / 4 - year / 100);
    int64_t month = (5 * of_year + 2) / 153;
    int64_t day = of_year - (153 * month + 2) / 5 + 1;
    year += era * 400 + (month >= 10);
    month = month < 10 ? month + 3 : month - 9;
    int64_t second = now.tv_sec % 86400;
    at = put_digits(line, at, year, 4);
    at = put_digits(line, put_text(line, at, "-"), month, 2);
    at = put_digits(line, put_text(line, at, "-"), day, 2);
    at = put_digits(line, put_text(line, at, "T"), second / 3600, 2);
    at = put_digits(line, put_text(line, at, ":"), second / 60 % 60, 2);
    at = put_digits(line, put_text(line, at, ":"), second % 60, 2);
    at = put_digits(line, put_text(line, at, "."), now.tv_nsec / 1000000, 3);
    return put_text(line, at, "Z");
}

static size_t put_key(char *line, size_t at, struct span key)
{
    static const char digits[] = "0123456789abcdef";
    for (size_t i = 0; i < key.n && i < 64 && at + 2 < LINE_SIZE; i++) {
        line[at++] = digits[key.p[i] >> 4];
        line[at++] = digits[key.p[i] & 15];
    }
    return at;
}

void lmdb_suspect(const struct lmdb_place *store)
{
    if (store->suspect != NULL) {
        /* Empty: there is a reason. What stands there beforehand has a word in it (foresee()). */
        int fd = open(store->suspect, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
        if (fd >= 0) {
            (void)close(fd);
        }
    }
}

/* Whose page has misled the process is not known any more. */
static void suspect_all(void)
{
    char line[LINE_SIZE + 1];
    for (size_t i = 0; i < LANES_MAX; i++) {
        const struct lmdb_place *store = atomic_load(&watched[i]);
        if (store != NULL) {
            size_t n = put_text(line, put_time(line, 0), " warn  store.suspected store=");
            n = put_text(line, n, store->name);
            n = put_text(line, n,
                         " why=\"the process was killed by a signal; the next start checks all pages\"");
            line[n++] = '\n';
            ssize_t written = write(STDERR_FILENO, line, n);
            (void)written;
            lmdb_suspect(store);
        }
    }
}

/* The handler is gone already (SA_RESETHAND): the instruction traps again, and the
 * process ends as it would have without this. */
static void on_trap(int number)
{
    char line[LINE_SIZE + 1];
    if (doing.store == NULL || number == SIGABRT) {
        suspect_all();
        return;
    }
    size_t n = put_time(line, 0);
    n = put_text(line, n, " error store.damaged store=");
    n = put_text(line, n, doing.store->name);
    n = put_text(line, n, " op=");
    n = put_text(line, n, doing.op);
    if (doing.table < KV_TABLES) {
        n = put_text(line, n, " table=");
        n = put_text(line, n, kv_table_name(doing.table));
        n = put_text(line, n, " key=");
        n = put_key(line, n, doing.key);
    }
    n = put_text(line, n, number == SIGBUS ? " signal=SIGBUS" : " signal=SIGSEGV");
    n = put_text(line, n, " why=\"a store page points outside the store; exiting\"");
    line[n++] = '\n';
    ssize_t written = write(STDERR_FILENO, line, n);
    (void)written; /* There is nobody left to tell. */
    lmdb_suspect(doing.store);
}

static void set_handlers(void)
{
    struct sigaction action = {.sa_handler = on_trap, .sa_flags = SA_ONSTACK | (int)SA_RESETHAND};
    CHECK(sigemptyset(&action.sa_mask) == 0);
    CHECK(sigaction(SIGSEGV, &action, NULL) == 0);
    CHECK(sigaction(SIGBUS, &action, NULL) == 0);
    CHECK(sigaction(SIGABRT, &action, NULL) == 0);
}

void lmdb_trap_without_signals(void)
{
    atomic_store(&is_without_signals, true);
}

/* Nobody will be able to leave the file when the process dies. */
static void foresee(const struct lmdb_place *store)
{
    int fd = store->suspect == NULL ? -1 : open(store->suspect, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    if (fd >= 0) {
        ssize_t written = write(fd, "open\n", 5);
        (void)written; /* An empty one says more than is known: the store is looked at once too often. */
        (void)close(fd);
    }
}

/* It did not die. What was found meanwhile stays. */
static void forget(const struct lmdb_place *store)
{
    struct stat st;
    if (store->suspect != NULL && stat(store->suspect, &st) == 0 && st.st_size > 0) {
        (void)unlink(store->suspect);
    }
}

static bool watch(const struct lmdb_place *from, const struct lmdb_place *to)
{
    for (size_t i = 0; i < LANES_MAX; i++) {
        const struct lmdb_place *expected = from;
        if (atomic_compare_exchange_strong(&watched[i], &expected, to)) {
            return true;
        }
    }
    return false;
}

void lmdb_trap_watch(const struct lmdb_place *store)
{
    if (watch(NULL, store) && atomic_load(&is_without_signals)) {
        foresee(store);
    }
}

void lmdb_trap_unwatch(const struct lmdb_place *store)
{
    if (watch(store, NULL) && atomic_load(&is_without_signals)) {
        forget(store);
    }
}

/* The calling thread gets its stack for the handler. */
static void prepare(void)
{
    stack_t stack = {.ss_sp = doing.stack, .ss_size = sizeof(doing.stack)};
    stack_t own;
    CHECK(pthread_once(&once, set_handlers) == 0);
    CHECK(sigaltstack(NULL, &own) == 0);
    /* A sanitizer has given the thread one, and takes it back as the thread ends. */
    if ((own.ss_flags & SS_DISABLE) != 0) {
        CHECK(sigaltstack(&stack, NULL) == 0);
    }
}

void lmdb_trap_begin(const struct lmdb_place *store, const char *op, enum kv_table table, struct span key)
{
    if (!doing.has_stack) {
        if (!atomic_load(&is_without_signals)) {
            prepare();
        }
        doing.has_stack = true;
    }
    doing.op = op;
    doing.table = table;
    doing.key = key;
    atomic_signal_fence(memory_order_seq_cst);
    doing.store = store;
}

void lmdb_trap_end(void)
{
    doing.store = NULL;
}
