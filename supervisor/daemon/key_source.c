#define _GNU_SOURCE /* pipe2() */
#include "supervisor/daemon/key_source.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "supervisor/config/key_file.h"

static _Noreturn void run(const struct node_config *c, int fd)
{
    char *words[KEY_COMMAND_WORDS_MAX + 1] = {NULL};
    for (size_t i = 0; i < c->key_command_count; i++) {
        words[i] = (char *)(uintptr_t)c->key_command[i];
    }
    sigset_t none;
    (void)sigemptyset(&none);
    /* Within a program the node's threads take no signals. */
    (void)sigprocmask(SIG_SETMASK, &none, NULL);
    (void)alarm(KEY_COMMAND_MAX_MS / 1000); /* Holds over exec(), and after it has closed its output. */
    if (dup2(fd, STDOUT_FILENO) >= 0) {
        (void)execv(words[0], words);
    }
    _exit(127);
}

/* Up to the end of what it prints. false: it took too long, or said too much. */
static bool listen_to(int fd, uint8_t *answer, size_t *n)
{
    struct pollfd p = {.fd = fd, .events = POLLIN};
    *n = 0;
    for (;;) {
        int ready = poll(&p, 1, KEY_COMMAND_MAX_MS);
        if (ready < 0 && errno == EINTR) {
            continue;
        }
        ssize_t got = ready <= 0 || *n == SECRET_SIZE_MAX_BYTES
                          ? -1
                          : read(fd, answer + *n, SECRET_SIZE_MAX_BYTES - *n);
        if (got <= 0) {
            return got == 0;
        }
        *n += (size_t)got;
    }
}

static enum sg_err ask(const struct node_config *c, uint8_t secret[KEY_SIZE], char *why, size_t why_size)
{
    uint8_t answer[SECRET_SIZE_MAX_BYTES] = {0};
    size_t n = 0;
    int fds[2];
    int status = -1;
    if (pipe2(fds, O_CLOEXEC) != 0) {
        (void)snprintf(why, why_size, "key_command: %s", strerror(errno));
        return SG_IO;
    }
    pid_t pid = fork();
    if (pid == 0) {
        run(c, fds[1]);
    }
    (void)close(fds[1]);
    bool is_said = pid > 0 && listen_to(fds[0], answer, &n);
    (void)close(fds[0]);
    if (pid > 0 && !is_said) {
        (void)kill(pid, SIGKILL);
    }
    while (pid > 0 && waitpid(pid, &status, 0) < 0 && errno == EINTR) {
    }
    bool is_key = is_said && status == 0 && key_text_parse(span_of(answer, n), secret);
    keyring_wipe(answer, sizeof answer);
    if (!is_key) {
        (void)snprintf(
            why, why_size, "key_command: %s %s. It must print 32 bytes in base64 and exit with status 0",
            c->key_command[0],
            !is_said || (WIFSIGNALED(status) && WTERMSIG(status) == SIGALRM) ? "timed out or did not start"
            : WIFEXITED(status) && WEXITSTATUS(status) == 127                ? "cannot be run"
            : status != 0                                                    ? "failed"
                                                                             : "printed no key");
        return SG_INVALID;
    }
    return SG_OK;
}

enum sg_err key_source_read(const struct node_config *c, const char *secrets_dir, uint8_t secret[KEY_SIZE],
                            char *why, size_t why_size)
{
    char path[2 * ADDRESS_SIZE_MAX + 2];
    if (c->key_command_count > 0) {
        return ask(c, secret, why, why_size);
    }
    if (c->key_file[0] == '\0') {
        return SG_NOTFOUND;
    }
    if (strchr(c->key_file, '/') == NULL && secrets_dir[0] == '\0') {
        (void)snprintf(why, why_size,
                       "key_file: %s is relative to secrets_dir, which is not set. Set secrets_dir, or give "
                       "an absolute path",
                       c->key_file);
        return SG_INVALID;
    }
    (void)snprintf(path, sizeof path, "%s%s%s", strchr(c->key_file, '/') == NULL ? secrets_dir : "",
                   strchr(c->key_file, '/') == NULL ? "/" : "", c->key_file);
    enum sg_err err = key_file_read(path, secret, why, why_size);
    return err == SG_NOTFOUND ? SG_IO : err; /* It was named. */
}

const char *key_source_dir(const struct node_config *c)
{
    const char *credentials = getenv("CREDENTIALS_DIRECTORY");
    return c->secrets_dir[0] == '\0' && credentials != NULL ? credentials : c->secrets_dir;
}
