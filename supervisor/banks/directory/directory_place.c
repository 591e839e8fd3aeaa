#define _GNU_SOURCE
#include "supervisor/banks/directory/directory_place.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define DEPTH_TOP 256 /* Of directories; deeper than any path can name. */

static bool is_same(const struct stat *a, const struct stat *b)
{
    return a->st_dev == b->st_dev && a->st_ino == b->st_ino;
}

/* What a directory and those above it are. A parent that can't be opened ends the way. */
struct above {
    bool meets;      /* One of them is the wanted one. */
    bool is_data;    /* One of them holds a node's store. */
    bool is_allowed; /* One of them is among those that the node's file allows. */
};

/* Allowed directories are looked up each time: one may have been mounted since. */
struct allowed_now {
    struct stat dirs[ALLOWED_DIRS_MAX];
    size_t count;
};

static struct allowed_now look_allowed(const struct allowed *allowed)
{
    struct allowed_now now = {.count = 0};
    for (size_t i = 0; allowed != NULL && i < allowed->count; i++) {
        now.count += stat(allowed->dirs[i], &now.dirs[now.count]) == 0;
    }
    return now;
}

static struct above look_above(int dir, const struct stat *wanted, const struct allowed *allowed)
{
    struct allowed_now now = look_allowed(allowed);
    struct above a = {.is_allowed = allowed == NULL};
    struct stat store;
    struct stat here;
    int at = openat(dir, ".", O_PATH | O_DIRECTORY | O_CLOEXEC);

    for (unsigned depth = 0; at >= 0 && depth < DEPTH_TOP && fstat(at, &here) == 0; depth++) {
        struct stat up;
        int parent = openat(at, "..", O_PATH | O_DIRECTORY | O_CLOEXEC);
        a.meets = a.meets || (wanted != NULL && is_same(&here, wanted));
        for (size_t i = 0; i < now.count; i++) {
            a.is_allowed = a.is_allowed || is_same(&here, &now.dirs[i]);
        }
        a.is_data = a.is_data || fstatat(at, "lane-0/data.mdb", &store, AT_SYMLINK_NOFOLLOW) == 0;
        (void)close(at);
        at = parent;
        if (parent < 0 || fstat(parent, &up) != 0 || is_same(&here, &up)) {
            break; /* The root is its own parent. */
        }
    }
    if (at >= 0) {
        (void)close(at);
    }
    return a;
}

/* As look_above(), for drop_dir and staging_dir. A node of 0.1.0 keeps using those that it used. */
static struct above look_above_ours(int dir, const struct stat *wanted, const struct allowed *allowed)
{
    struct above a = look_above(dir, wanted, allowed);
    if (allowed != NULL && allowed->is_legacy) {
        a = (struct above){.is_allowed = a.is_allowed || allowed_tolerates(allowed)};
    }
    return a;
}

static void say_not_allowed(const struct allowed *allowed, const char *key, char *why, size_t why_size)
{
    char list[128];
    allowed_list(allowed, list, sizeof list);
    (void)snprintf(why, why_size,
                   "%s resolves to a path outside the directories that endpoints may use on this node (%s). "
                   "Move it, or add it to allowed_dirs in the node file",
                   key, list);
}

static void say_data(const char *key, char *why, size_t why_size)
{
    (void)snprintf(why, why_size,
                   "%s is inside a node's data directory, where the bank could damage the store. Choose a "
                   "different directory",
                   key);
}

bool directory_place_is_allowed(const struct allowed *allowed, int dir, const char *key, char *why,
                                size_t why_size)
{
    struct above a = strcmp(key, "staging_dir") == 0 ? look_above_ours(dir, NULL, allowed)
                                                     : look_above(dir, NULL, allowed);
    if (a.is_data) {
        say_data(key, why, why_size);
    } else if (!a.is_allowed) {
        say_not_allowed(allowed, key, why, why_size);
    }
    return a.is_allowed && !a.is_data;
}

bool directory_places_are_sound(const struct allowed *allowed, int staging, int drop, char *why,
                                size_t why_size)
{
    struct stat s, d;
    struct above of_staging, of_drop;

    if (fstat(staging, &s) != 0 || fstat(drop, &d) != 0) {
        (void)snprintf(why, why_size, "cannot stat the endpoint's directories. Check the disk or mount");
        return false;
    }
    of_staging = look_above_ours(staging, &d, allowed);
    of_drop = look_above_ours(drop, &s, allowed);
    if (is_same(&s, &d)) {
        (void)snprintf(why, why_size,
                       "staging_dir and drop_dir are the same directory, so the bank could pick up partial "
                       "files. Give staging_dir its own directory");
    } else if (of_staging.meets) {
        (void)snprintf(
            why, why_size,
            "staging_dir is inside drop_dir, so the bank could see partial files. Put it next to drop_dir");
    } else if (of_staging.is_data || of_drop.is_data) {
        say_data(of_drop.is_data ? "drop_dir" : "staging_dir", why, why_size);
    } else if (!of_staging.is_allowed || !of_drop.is_allowed) {
        say_not_allowed(allowed, of_drop.is_allowed ? "staging_dir" : "drop_dir", why, why_size);
    } else {
        return true;
    }
    return false;
}
