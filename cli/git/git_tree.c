/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/git/git_tree.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "cli/common/cli.h"
#include "cli/common/files_scan.h"
#include "cli/git/preview_secrets.h"

#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <limits.h>
#include <linux/openat2.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

enum {
    OPEN_DIRECTORIES = 32,
};

/* nftw() has no argument for its callback. */
static struct {
    int top;
    size_t top_len;
    int64_t bytes_left;
    char **preview_files; /* that end with PREVIEW_SUFFIX */
    size_t preview_files_n;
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
    if (type != FTW_D && str_ends(name, PREVIEW_SUFFIX) &&
        !str_equal(path + at->base, PREVIEW_SUFFIX))
        LIST_ADD(walk.preview_files) = str_copy(name);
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

/* Whatever reads production's file, be it env_file, a mount or a build, then gets the preview's. A
 * directory of that name stays: Python's virtual environments are often called .env. */
static int replace_file(const char *name, struct err *err)
{
    cleanup_free char *plain = str_printf("%.*s", (int)(strrchr(name, '.') - name), name);
    if (unlinkat(walk.top, plain, 0) < 0 && errno == EISDIR)
        return 0;
    return linkat(walk.top, name, walk.top, plain, 0) < 0 ? err_errno(err, errno, "%.120s", plain)
                                                          : 0;
}

int git_tree_prepare(const char *path, int64_t max_bytes, bool is_preview, struct err *err)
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
    for (size_t i = 0; i < walk.preview_files_n && is_preview && rv == 0; i++)
        rv = replace_file(walk.preview_files[i], err);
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
