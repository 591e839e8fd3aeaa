#define _GNU_SOURCE /* ppoll() */
#include "supervisor/cli/output/screen.h"

#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <string.h>
#include <sys/ioctl.h>
#include <termios.h>
#include <unistd.h>

#include "supervisor/client/monitor.h"

/* A second screen, no cursor; and back. */
#define ENTER "\x1b[?1049h\x1b[?25l"
#define LEAVE "\x1b[?25h\x1b[?1049l"
#define HOME "\x1b[H"
#define LINE_END "\x1b[K"
#define REST_AWAY "\x1b[J"
#define WIDTH_USUAL 80
#define HEIGHT_USUAL 24

static struct {
    pthread_mutex_t lock; /* Of all that follows, and of what goes to the terminal. */
    bool is_begun;
    struct termios before;
    struct sigaction window_before;
    struct bytes shown;
} screen = {.lock = PTHREAD_MUTEX_INITIALIZER};

static void put(struct span text)
{
    size_t at = 0;
    while (at < text.n) {
        ssize_t n = write(STDOUT_FILENO, text.p + at, text.n - at);
        if (n < 0 && errno != EINTR) {
            return; /* screen_wait() sees that it is gone. */
        }
        at += n > 0 ? (size_t)n : 0;
    }
}

static void size_now(size_t *width, size_t *height)
{
    struct winsize size;
    bool is_known = ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col > 0 && size.ws_row > 0;
    *width = is_known ? size.ws_col : WIDTH_USUAL;
    *height = is_known ? size.ws_row : HEIGHT_USUAL;
}

size_t screen_width(void)
{
    size_t width;
    size_t height;
    size_now(&width, &height);
    return width;
}

/* Its only work is that ppoll() ends. */
static void on_window(int number)
{
    (void)number;
}

static void draw(void)
{
    struct bytes out = BYTES_NONE;
    struct span rest = span_bytes(&screen.shown);
    size_t width;
    size_t height;

    size_now(&width, &height);
    bytes_printf(&out, HOME);
    for (size_t row = 0; row < height && rest.n > 0; row++) {
        const uint8_t *end = memchr(rest.p, '\n', rest.n);
        size_t n = end == NULL ? rest.n : (size_t)(end - rest.p);
        bytes_append(&out, rest.p, n < width ? n : width);
        /* Behind the last line of the window nothing moves up. */
        bytes_printf(&out, LINE_END "%s", row + 1 < height ? "\r\n" : "");
        rest = end == NULL ? SPAN_NONE : span_of(end + 1, rest.n - n - 1);
    }
    bytes_printf(&out, REST_AWAY);
    put(span_bytes(&out));
    bytes_release(&out);
}

bool screen_begin(void)
{
    struct sigaction window = {.sa_handler = on_window};
    struct termios quiet;
    sigset_t set;

    if (isatty(STDIN_FILENO) != 1 || isatty(STDOUT_FILENO) != 1 ||
        tcgetattr(STDIN_FILENO, &screen.before) != 0) {
        return false;
    }
    (void)sigemptyset(&set);
    (void)sigaddset(&set, SIGWINCH);
    (void)pthread_sigmask(SIG_BLOCK, &set, NULL);
    (void)sigaction(SIGWINCH, &window, &screen.window_before);
    quiet = screen.before;
    quiet.c_lflag &= ~(tcflag_t)(ICANON | ECHO);
    quiet.c_cc[VMIN] = 0;
    quiet.c_cc[VTIME] = 0;
    /* Ctrl-C ends it by way of interrupt.c. What would stop or kill it without that would leave the screen as it is. */
    quiet.c_cc[VSUSP] = _POSIX_VDISABLE;
    quiet.c_cc[VQUIT] = _POSIX_VDISABLE;
    (void)pthread_mutex_lock(&screen.lock);
    screen.is_begun = tcsetattr(STDIN_FILENO, TCSANOW, &quiet) == 0;
    if (screen.is_begun) {
        put(span_str(ENTER));
    }
    (void)pthread_mutex_unlock(&screen.lock);
    return screen.is_begun;
}

void screen_show(struct span text)
{
    (void)pthread_mutex_lock(&screen.lock);
    if (screen.is_begun) {
        bytes_set(&screen.shown, text);
        draw();
    }
    (void)pthread_mutex_unlock(&screen.lock);
}

/* false: q is among the keys, or there will be no more. */
static bool read_keys(void)
{
    char keys[64];
    ssize_t n = read(STDIN_FILENO, keys, sizeof keys);
    return n >= 0 && memchr(keys, 'q', (size_t)n) == NULL && memchr(keys, 'Q', (size_t)n) == NULL;
}

bool screen_wait(int ms)
{
    uint64_t end_ms = monitor_now_ms() + (uint64_t)ms;
    struct pollfd keys = {.fd = STDIN_FILENO, .events = POLLIN};
    sigset_t with_window;

    (void)pthread_sigmask(SIG_BLOCK, NULL, &with_window);
    (void)sigdelset(&with_window, SIGWINCH);
    for (uint64_t now_ms = monitor_now_ms(); now_ms < end_ms; now_ms = monitor_now_ms()) {
        uint64_t left_ms = end_ms - now_ms;
        struct timespec left = {.tv_sec = (time_t)(left_ms / 1000),
                                .tv_nsec = (long)(left_ms % 1000) * 1000000};
        int n = ppoll(&keys, 1, &left, &with_window);
        if (n < 0 && errno == EINTR) {
            (void)pthread_mutex_lock(&screen.lock);
            if (screen.is_begun) {
                draw();
            }
            (void)pthread_mutex_unlock(&screen.lock);
        } else if (n < 0 ||
                   (n > 0 && ((keys.revents & (POLLHUP | POLLERR | POLLNVAL)) != 0 || !read_keys()))) {
            return false;
        }
    }
    return true;
}

void screen_end(void)
{
    (void)pthread_mutex_lock(&screen.lock);
    if (screen.is_begun) {
        put(span_str(LEAVE));
        (void)tcsetattr(STDIN_FILENO, TCSANOW, &screen.before);
        (void)sigaction(SIGWINCH, &screen.window_before, NULL);
        bytes_release(&screen.shown);
        screen.is_begun = false;
    }
    (void)pthread_mutex_unlock(&screen.lock);
}
