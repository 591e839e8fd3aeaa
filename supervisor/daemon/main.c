/* shardgated --config FILE: runs one node. */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>

#include "proto/base/hash.h"
#include "supervisor/daemon/daemon.h"
#include "shardgate/version.h"
#include "supervisor/base/memory.h"

#define EXIT_USAGE 2

static int usage(FILE *to, int status)
{
    (void)fprintf(to, "usage: shardgated --config FILE\n       shardgated --version | --help\n\nRuns one "
                      "node of a Shardgate cluster in the foreground. Logs go to stderr.\nOn SIGTERM, the "
                      "node transfers leadership, finishes its writes and exits.\n");
    return status;
}

/* What it holds in memory, keys and account numbers among it, goes into no file by a crash, and is
 * read by no other process of the same user. The limit alone does not count where the system pipes
 * dumps to a program. */
static void keep_memory(void)
{
    const struct rlimit none = {0, 0};
    (void)setrlimit(RLIMIT_CORE, &none);
    (void)prctl(PR_SET_DUMPABLE, 0, 0, 0, 0);
}

/* As many connections as the system allows; daemon.c keeps some back from clients. */
static void want_descriptors(void)
{
    struct rlimit r;
    if (getrlimit(RLIMIT_NOFILE, &r) == 0 && r.rlim_cur < DESCRIPTORS_WANTED) {
        r.rlim_cur = r.rlim_max < DESCRIPTORS_WANTED ? r.rlim_max : DESCRIPTORS_WANTED;
        (void)setrlimit(RLIMIT_NOFILE, &r);
    }
}

int main(int argc, char **argv)
{
    struct node_config config;
    char why[640];

    if (argc == 2 && strcmp(argv[1], "--version") == 0) {
        (void)printf("shardgated %s\n", SHARDGATE_VERSION_TEXT);
        return EXIT_SUCCESS;
    }
    if (argc == 2 && (strcmp(argv[1], "--help") == 0 || strcmp(argv[1], "-h") == 0)) {
        return usage(stdout, EXIT_SUCCESS);
    }
    if (argc != 3 || strcmp(argv[1], "--config") != 0) {
        return usage(stderr, EXIT_USAGE);
    }
    (void)signal(SIGPIPE, SIG_IGN);
    keep_memory();
    want_descriptors();
    memory_begin();
    memory_keep();
    hash_init();
    if (node_config_load_guarded(argv[2], &config, why, sizeof why) != SG_OK) {
        (void)fprintf(stderr, "shardgated: %s\n", why);
        return EXIT_USAGE;
    }
    return daemon_run(&config);
}
