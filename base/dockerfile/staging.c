/* SPDX-License-Identifier: Apache-2.0 */
#include "base/dockerfile/staging.h"

#include "base/base.h"
#include "base/dockerfile/chmod_mode.h"
#include "base/fs/file.h"
#include "base/fs/open_inside.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <limits.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

enum {
    DEPTH_MAX = 128,
    SEARCHED_MAX = 2000000, /* names for one pattern: links can form cycles */
};

struct matches {
    char **paths;
    size_t paths_n;
};

static void matches_release(struct matches *matches)
{
    for (size_t i = 0; i < matches->paths_n; i++)
        free(matches->paths[i]);
    free(matches->paths);
}
#define cleanup_matches __attribute__((cleanup(matches_release)))

/* One source on its way into a directory. */
struct tree {
    struct staging *staging;
    struct dockerignore included; /* what it leaves out is not part of the source */
    size_t taken;
};

static bool is_dots(const char *name)
{
    return str_equal(name, ".") || str_equal(name, "..");
}

/* Takes @fd. NULL on failure. */
static DIR *open_entries(int fd)
{
    DIR *dir = fd < 0 ? NULL : fdopendir(fd);
    if (!dir && fd >= 0)
        close(fd);
    return dir;
}

/* Append the paths below @prefix that match @pattern. False: there are too many to search. */
static bool find_matches(int top, const char *prefix, const char *pattern, int depth,
                         size_t *searched, struct matches *found)
{
    pattern += strspn(pattern, "/");
    size_t len = strcspn(pattern, "/");
    cleanup_free char *part = str_printf("%.*s", (int)len, pattern);
    cleanup_close int fd = open_inside(top, prefix, O_PATH);
    if (fd >= 0 && len == 0)
        LIST_ADD(found->paths) = str_copy(prefix);
    if (fd < 0 || len == 0 || depth == DEPTH_MAX)
        return depth < DEPTH_MAX;
    if (!strpbrk(part, "*?[")) {
        cleanup_free char *path = str_printf("%s/%s", prefix, part);
        return find_matches(top, path, pattern + len, depth + 1, searched, found);
    }
    struct dirent **names = NULL;
    int n = scandirat(fd, ".", &names, NULL, alphasort);
    bool complete = true;
    for (int i = 0; i < n; i++) {
        cleanup_free char *path = str_printf("%s/%s", prefix, names[i]->d_name);
        complete = complete && ++*searched < SEARCHED_MAX;
        if (complete && !is_dots(names[i]->d_name) && fnmatch(part, names[i]->d_name, 0) == 0)
            complete = find_matches(top, path, pattern + len, depth + 1, searched, found);
        free(names[i]);
    }
    free(names);
    return complete;
}

bool staging_matches(int top, const char *pattern)
{
    cleanup_matches struct matches found = {0};
    return !find_matches(top, "/", pattern, 0, &(size_t){0}, &found) || found.paths_n > 0;
}

static int count_file(const struct staging *staging, int64_t bytes, struct err *err)
{
    return staging->on_file ? staging->on_file(staging->arg, bytes, err) : 0;
}

static int fail_missing(const struct staging *staging, const char *source, struct err *err)
{
    return err_set(err, ERR_NOTFOUND, "%.100s not found in %s", source,
                   staging->of_stage ? "the stage or image"
                                     : "the build context, or excluded by .dockerignore");
}

static mode_t mode_of(const struct staging *staging, const struct stat *st)
{
    mode_t mode = st->st_mode;
    if (staging->mode && !S_ISLNK(mode))
        chmod_mode_apply(staging->mode, &mode);
    return mode;
}

/* Those that a layer keeps. */
static bool copy_xattrs(int from, int to)
{
    cleanup_free char *self = str_printf("/proc/self/fd/%d", from);
    ssize_t len = listxattr(self, NULL, 0);
    if (len <= 0)
        return true;
    cleanup_free char *names = mem_alloc(1, XATTR_LIST_MAX + 1);
    cleanup_free char *value = mem_alloc(1, XATTR_SIZE_MAX);
    len = listxattr(self, names, XATTR_LIST_MAX);
    for (const char *name = names; name < names + len; name += strlen(name) + 1) {
        if (!str_equal(name, "security.capability") &&
            (!str_starts(name, "user.") || str_starts(name, "user.overlay.")))
            continue;
        ssize_t size = getxattr(self, name, value, XATTR_SIZE_MAX);
        if (size < 0 || fsetxattr(to, name, value, (size_t)size, 0) < 0)
            return false;
    }
    return true;
}

/* The owner comes first: changing it clears setuid bits and capabilities. */
static bool set_attributes(const struct staging *staging, int from, int to, const struct stat *st)
{
    return (!staging->of_stage ||
            (fchown(to, st->st_uid, st->st_gid) == 0 && copy_xattrs(from, to))) &&
           fchmod(to, mode_of(staging, st) & ALLPERMS) == 0 &&
           futimens(to, (struct timespec[]){st->st_atim, st->st_mtim}) == 0;
}

/* A symbolic link, a pipe or a device. */
static bool copy_special(const struct staging *staging, int fd, const struct stat *st, int to,
                         const char *name)
{
    char target[PATH_MAX] = "";
    bool made =
        S_ISLNK(st->st_mode)
            ? readlinkat(fd, "", target, sizeof(target) - 1) > 0 && symlinkat(target, to, name) == 0
            : mknodat(to, name, st->st_mode, st->st_rdev) == 0 &&
                  fchmodat(to, name, mode_of(staging, st) & ALLPERMS, 0) == 0;
    return made && fchownat(to, name, st->st_uid, st->st_gid, AT_SYMLINK_NOFOLLOW) == 0;
}

/* Put what the O_PATH descriptor @fd stands for, but no directory, at @name in @to. */
static int stage_file(const struct staging *staging, int fd, const struct stat *st, int to,
                      const char *name, struct err *err)
{
    cleanup_free char *self = str_printf("/proc/self/fd/%d", fd);
    bool copied =
        S_ISREG(st->st_mode) && (staging->of_stage || mode_of(staging, st) != st->st_mode);
    if (count_file(staging, copied ? st->st_size : 0, err) < 0)
        return err->code;
    if (!copied) {
        bool done = staging->of_stage ? copy_special(staging, fd, st, to, name)
                                      : linkat(AT_FDCWD, self, to, name, AT_SYMLINK_FOLLOW) == 0;
        return done ? 0 : err_errno(err, errno, "copy %.100s", name);
    }
    cleanup_close int in = open(self, O_RDONLY | O_CLOEXEC);
    cleanup_close int out =
        in < 0 ? -1 : openat(to, name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    ssize_t n = out < 0 ? -1 : 1;
    while (n > 0)
        n = sendfile(out, in, NULL, 1 << 30);
    if (n < 0 || !set_attributes(staging, fd, out, st))
        return err_errno(err, errno, "copy %.100s", name);
    return 0;
}

static int stage_entries(struct tree *t, int from, int to, const char *prefix, int depth,
                         struct err *err);

static int stage_entry(struct tree *t, int from, int to, const char *path, int depth,
                       struct err *err)
{
    const char *name = basename(path);
    cleanup_close int fd = openat(from, name, O_PATH | O_NOFOLLOW | O_CLOEXEC);
    struct stat st;
    if (fd < 0 || fstat(fd, &st) < 0)
        return err_errno(err, errno, "read %.100s", path);
    enum files_choice wanted = dockerignore_choose(&t->included, path, S_ISDIR(st.st_mode));
    enum files_choice kept = dockerignore_choose(t->staging->excluded, path, S_ISDIR(st.st_mode));
    t->taken += wanted == FILES_TAKE;
    if (wanted == FILES_SKIP || kept == FILES_SKIP)
        return 0;
    if (!S_ISDIR(st.st_mode))
        return stage_file(t->staging, fd, &st, to, name, err);
    if (count_file(t->staging, 0, err) < 0)
        return err->code;
    cleanup_free char *prefix = str_printf("%s/", path);
    cleanup_close int copy =
        mkdirat(to, name, 0700) < 0
            ? -1
            : openat(to, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    if (copy >= 0 && stage_entries(t, fd, copy, prefix, depth + 1, err) < 0)
        return err->code;
    if (copy < 0 || !set_attributes(t->staging, fd, copy, &st))
        return err_errno(err, errno, "copy %.100s", path);
    if (wanted == FILES_IF_NEEDED || kept == FILES_IF_NEEDED)
        unlinkat(to, name, AT_REMOVEDIR); /* if it is empty */
    return 0;
}

static int stage_entries(struct tree *t, int from, int to, const char *prefix, int depth,
                         struct err *err)
{
    if (depth == DEPTH_MAX)
        return err_set(err, ERR_TOOBIG,
                       "the directories to copy are nested too deeply (limit %d levels)",
                       DEPTH_MAX);
    DIR *dir = open_entries(openat(from, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    if (!dir)
        return err_errno(err, errno, "read ./%.100s", prefix);
    int rv = 0;
    for (const struct dirent *e; rv == 0 && (e = readdir(dir));) {
        cleanup_free char *path = str_printf("%s%s", prefix, e->d_name);
        rv = is_dots(e->d_name) ? 0 : stage_entry(t, from, to, path, depth, err);
    }
    closedir(dir);
    return rv;
}

/* Stage the file at @path, or what @pattern (NULL: everything) matches in the directory there. */
static int stage_source(struct staging *staging, const char *path, const char *pattern,
                        struct err *err)
{
    struct tree t = {.staging = staging};
    struct stat st;
    cleanup_close int from = open_inside(staging->top, path, O_PATH);
    if (from < 0 || fstat(from, &st) < 0)
        return err_errno(err, errno, "read %.100s", path);
    if (!S_ISDIR(st.st_mode) &&
        (pattern || dockerignore_choose(staging->excluded, basename(path), false) == FILES_SKIP))
        return 0;
    /* A wildcard gives its matches in sorted order, and COPY takes the content of a directory. */
    cleanup_free char *directory = str_printf("%s/%07zu%s", staging->path, staging->count++,
                                              S_ISDIR(st.st_mode) ? "/content" : "");
    if (file_mkdirs(directory, 0755, err) < 0)
        return err->code;
    cleanup_close int to = open(directory, O_PATH | O_CLOEXEC);
    if (!S_ISDIR(st.st_mode))
        return stage_file(staging, from, &st, to, basename(path), err);
    if (pattern)
        dockerignore_add(&t.included, pattern, true);
    if (t.included.n > 0) { /* "." is no rule, and takes everything */
        dockerignore_release(&t.included);
        dockerignore_add(&t.included, "*", false);
        dockerignore_add(&t.included, pattern, true);
    }
    int rv = stage_entries(&t, from, to, "", 0, err);
    if (rv == 0 && t.included.n > 0 && t.taken == 0 && !strpbrk(str_or_empty(pattern), "*?["))
        rv = fail_missing(staging, pattern, err);
    dockerignore_release(&t.included);
    return rv;
}

int staging_add(struct staging *staging, const char *source, struct err *err)
{
    cleanup_matches struct matches found = {0};
    const char *pivot = staging->parents ? strstr(source, "/./") : NULL;
    const char *pattern = pivot ? pivot + strlen("/./") : staging->parents ? source : NULL;
    cleanup_free char *start = pivot     ? str_printf("%.*s", (int)(pivot - source), source)
                               : pattern ? str_copy("")
                                         : str_copy(source);
    if (!find_matches(staging->top, "/", start, 0, &(size_t){0}, &found))
        return err_set(err, ERR_TOOBIG, "%.100s matches too many files", source);
    if (found.paths_n == 0 && !strpbrk(source, "*?["))
        return fail_missing(staging, source, err);
    int rv = 0;
    for (size_t i = 0; i < found.paths_n && rv == 0; i++)
        rv = stage_source(staging, found.paths[i], pattern, err);
    return rv;
}
