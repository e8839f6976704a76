/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/git/git_tree.h"

#include "base/base.h"
#include "base/file.h"
#include "cli/common/cli.h"
#include "cli/common/files_scan.h"

#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <limits.h>
#include <linux/openat2.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#define LFS_MAGIC "version https://git-lfs.github.com/spec/"

enum {
    OPEN_DIRECTORIES = 32,
    LFS_POINTER_MIN = 120, /* bytes */
    LFS_POINTER_MAX = 150,
};

/* nftw() has no argument for its callback. */
static struct {
    int top;
    size_t top_len;
    int64_t bytes_left;
    bool has_warned;
    char **barred; /* the links that lead out */
    size_t barred_n;
    struct err *err;
} walk;

/* The kernel follows chains of links, which no check of one link's text could. */
static bool leads_out(const char *name)
{
    struct open_how how = {.flags = O_PATH | O_CLOEXEC, .resolve = RESOLVE_BENEATH};
    long fd;
    do /* a rename or mount anywhere on the machine interrupts it */
        fd = syscall(SYS_openat2, walk.top, name, &how, sizeof(how));
    while (fd < 0 && errno == EAGAIN);
    if (fd >= 0)
        close((int)fd);
    return fd < 0 && errno == EXDEV;
}

static bool is_lfs_pointer(const char *path, const struct stat *st)
{
    char head[sizeof(LFS_MAGIC)] = "";
    if (st->st_size < LFS_POINTER_MIN || st->st_size > LFS_POINTER_MAX)
        return false;
    cleanup_close int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
    return fd >= 0 && read(fd, head, sizeof(head) - 1) > 0 && str_equal(head, LFS_MAGIC);
}

static int visit(const char *path, const struct stat *st, int type, struct FTW *at)
{
    const char *name = path + walk.top_len + (at->level > 0);
    if (str_equal(path + at->base, ".git"))
        return file_remove_tree(path, walk.err) < 0 ? FTW_STOP : FTW_SKIP_SUBTREE;
    if (type == FTW_SL && leads_out(name))
        LIST_ADD(walk.barred) = str_copy(name);
    /* Runs of zeros become holes, which the size of the tmpfs does not limit. */
    walk.bytes_left -= type == FTW_F ? st->st_size : 0;
    if (walk.bytes_left < 0) {
        err_set(walk.err, ERR_TOOBIG,
                "the checkout is too large; see --max-size of 'wherry git set'");
        return FTW_STOP;
    }
    if (type == FTW_F && !walk.has_warned && is_lfs_pointer(path, st)) {
        cli_warn("warning: Git LFS is not supported, so %s is only a pointer file", name);
        walk.has_warned = true;
    }
    if (lchown(path, geteuid(), getegid()) == 0)
        return FTW_CONTINUE;
    err_errno(walk.err, errno, "%.120s", name);
    return FTW_STOP;
}

/* Without the link, a mount would get an empty directory and an optional file would be skipped. A
 * name that is too long makes every use fail instead, and the access time tells of that use. */
static int bar_link(const char *name, struct err *err)
{
    static const struct timespec unused[] = {{0}, {.tv_nsec = UTIME_OMIT}};
    cleanup_free char *target = str_printf(FILES_BARRED_LINK "%0*d", NAME_MAX, 0);
    if (unlinkat(walk.top, name, 0) < 0 || symlinkat(target, walk.top, name) < 0 ||
        utimensat(walk.top, name, unused, AT_SYMLINK_NOFOLLOW) < 0)
        return err_errno(err, errno, "%.120s", name);
    return 0;
}

int git_tree_prepare(const char *path, int64_t max_bytes, struct err *err)
{
    walk.top = open(path, O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    walk.top_len = strlen(path);
    walk.bytes_left = max_bytes;
    walk.err = err;
    int rv = walk.top < 0 ? -1 : nftw(path, visit, OPEN_DIRECTORIES, FTW_PHYS | FTW_ACTIONRETVAL);
    walk.err = NULL;
    if (rv < 0)
        return err_errno(err, errno, "read the checkout");
    rv = rv == FTW_STOP ? err->code : 0;
    for (size_t i = 0; i < walk.barred_n && rv == 0; i++)
        rv = bar_link(walk.barred[i], err);
    return rv;
}

int git_tree_explain(int rv, struct err *err)
{
    for (size_t i = 0; i < walk.barred_n && rv < 0; i++) {
        struct stat st;
        if (fstatat(walk.top, walk.barred[i], &st, AT_SYMLINK_NOFOLLOW) < 0 || st.st_atime == 0)
            continue;
        cli_warn("%s", err->msg);
        return err_set(err, ERR_CORRUPT,
                       "%.120s is a symbolic link that leads out of the repository, and the stack "
                       "uses it; remove it",
                       walk.barred[i]);
    }
    return rv;
}
