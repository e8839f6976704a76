/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/image/image_whiteout.h"

#include "base/base.h"
#include "base/os/user_namespace.h"
#include "runtime/image/image_store.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <sys/xattr.h>
#include <unistd.h>

enum {
    DEPTH_MAX = 300, /* of folders: more than a layer may have */
    FOLDER = O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC,
};

struct walk {
    struct runtime *rt;
    int root_fd;
    const int64_t *lower;
    size_t lower_n;
    struct buf path; /* of the folder at hand, "" for the root */
};

/* What a layer has where a folder of one above it is. */
enum sight {
    SIGHT_FOLDER, /* a folder */
    SIGHT_END,    /* none, and what further layers have is hidden */
    SIGHT_CLEAR,  /* none */
};

/* Look at @path from the layer's root. *@ret_opaque: it or a folder on the way is opaque. What
 * cannot be opened counts as a folder, so that a whiteout rather stays. */
static enum sight look(int layer_fd, const char *path, bool *ret_opaque)
{
    char name[NAME_MAX + 1];
    char value;
    *ret_opaque = false;
    cleanup_close int at = openat(layer_fd, ".", FOLDER);
    while (at >= 0) {
        *ret_opaque |= fgetxattr(at, OVERLAY_OPAQUE, &value, 1) == 1;
        size_t n = strcspn(path, "/");
        if (n == 0 || n > NAME_MAX)
            return SIGHT_FOLDER;
        memcpy(name, path, n);
        name[n] = '\0';
        path += n + (path[n] == '/');
        int next = openat(at, name, FOLDER);
        if (next < 0 && errno == ENOENT)
            return *ret_opaque ? SIGHT_END : SIGHT_CLEAR;
        if (next < 0 && (errno == ENOTDIR || errno == ELOOP))
            return SIGHT_END;
        close(at);
        at = next;
    }
    return SIGHT_FOLDER;
}

/* Does a lower layer have a part in the folder at hand? */
static bool is_merged(const struct walk *w)
{
    bool opaque;
    look(w->root_fd, w->path.data, &opaque);
    for (size_t i = w->lower_n; !opaque && i > 0; i--) {
        cleanup_free char *layer = image_store_layer_path(w->rt, w->lower[i - 1]);
        cleanup_close int fd = open(layer, O_PATH | O_DIRECTORY | O_CLOEXEC);
        bool ignored;
        enum sight sight = look(fd, w->path.data, &ignored);
        if (sight != SIGHT_CLEAR)
            return sight == SIGHT_FOLDER;
    }
    return false;
}

static bool is_whiteout(int fd, const struct dirent *e)
{
    struct stat st;
    return (e->d_type == DT_CHR || e->d_type == DT_UNKNOWN) &&
           fstatat(fd, e->d_name, &st, AT_SYMLINK_NOFOLLOW) == 0 && S_ISCHR(st.st_mode) &&
           st.st_rdev == makedev(0, 0);
}

static int delete_whiteouts(const struct walk *w, DIR *dir, struct err *err)
{
    struct stat st;
    int fd = dirfd(dir);
    int rv = fstat(fd, &st);
    rewinddir(dir);
    for (struct dirent *e; rv == 0 && (e = readdir(dir));) {
        if (is_whiteout(fd, e))
            rv = unlinkat(fd, e->d_name, 0);
    }
    struct timespec times[2] = {st.st_atim, st.st_mtim};
    if (rv < 0 || futimens(fd, times) < 0)
        return err_errno(err, errno, "delete a whiteout in '%.100s'", w->path.data);
    return 0;
}

static int prune_folder(struct walk *w, int fd, int depth, struct err *err);

/* Go through the folder @dir and those below. */
static int prune_open(struct walk *w, DIR *dir, int depth, struct err *err)
{
    bool whiteouts = false;
    int rv = 0;
    size_t before = w->path.len;
    for (struct dirent *e; rv == 0 && (e = readdir(dir));) {
        if (strcmp(e->d_name, ".") == 0 || strcmp(e->d_name, "..") == 0)
            continue;
        whiteouts |= is_whiteout(dirfd(dir), e);
        if (e->d_type != DT_DIR && e->d_type != DT_UNKNOWN)
            continue;
        int below = openat(dirfd(dir), e->d_name, FOLDER);
        if (below < 0 && e->d_type == DT_UNKNOWN)
            continue;
        buf_printf(&w->path, "%s%s", before ? "/" : "", e->d_name);
        rv = prune_folder(w, below, depth + 1, err);
        w->path.len = before;
        w->path.data[before] = '\0';
    }
    if (rv == 0 && whiteouts && !is_merged(w))
        rv = delete_whiteouts(w, dir, err);
    return rv;
}

/* The same; @fd is closed, and may be that of a failed open. */
static int prune_folder(struct walk *w, int fd, int depth, struct err *err)
{
    DIR *dir = fd < 0 ? NULL : fdopendir(fd);
    if (!dir)
        return err_errno(err, errno, "list directory '%.100s'", w->path.data);
    int rv = depth > DEPTH_MAX
                 ? err_set(err, ERR_TOOBIG,
                           "the image layer's directories are nested too deeply (limit %d levels)",
                           DEPTH_MAX)
                 : prune_open(w, dir, depth, err);
    closedir(dir);
    return rv;
}

int image_whiteout_prune(struct runtime *rt, int64_t number, const int64_t *lower, size_t lower_n,
                         struct err *err)
{
    cleanup_free char *path = image_store_layer_path(rt, number);
    cleanup_close int root_fd = open(path, FOLDER);
    struct walk w = {.rt = rt, .root_fd = root_fd, .lower = lower, .lower_n = lower_n};
    buf_puts(&w.path, "");
    int rv = root_fd < 0 ? err_errno(err, errno, "open layer %s", path)
                         : prune_folder(&w, openat(root_fd, ".", FOLDER), 0, err);
    buf_release(&w.path);
    return rv;
}
