/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/common/trash.h"

#include "base/base.h"
#include "base/digest.h"
#include "base/fs/file.h"
#include "base/log.h"
#include "base/os/thread.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/openat2.h>
#include <pthread.h>
#include <stdatomic.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <unistd.h>

enum {
    SMALL_ENTRIES = 200,
    ENTRY_BYTES = 1 << 20, /* deleting so much of a file counts as one more entry */
    FULL_BYTES = 256 << 20,
    FULL_INODES = 1000,
    DEPTH_MAX = 64, /* what lies deeper is deleted without a pause */
};

struct trash {
    char *dir;
    pthread_mutex_t lock;
    pthread_cond_t ended;
    bool running; /* the thread */
    bool filled;  /* something was added since it last read the directory */
    atomic_bool closing;
};

/* NULL for anything but a directory of the same mount. */
static DIR *open_dir(int parent, const char *name)
{
    struct open_how how = {.flags = O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC,
                           .resolve = parent == AT_FDCWD ? 0 : RESOLVE_NO_XDEV};
    int fd = (int)syscall(SYS_openat2, parent, name, &how, sizeof(how));
    DIR *dir = fd >= 0 ? fdopendir(fd) : NULL;
    if (fd >= 0 && !dir)
        close(fd);
    return dir;
}

static const char *next_name(DIR *dir)
{
    for (const struct dirent *e; dir && (e = readdir(dir));)
        if (!str_equal(e->d_name, ".") && !str_equal(e->d_name, ".."))
            return e->d_name;
    return NULL;
}

/* What is left of @budget after the tree @name; negative: it is larger. */
static int64_t measure(int parent, const char *name, int64_t budget)
{
    struct stat st;
    if (fstatat(parent, name, &st, AT_SYMLINK_NOFOLLOW) < 0)
        return budget;
    budget -= 1 + st.st_blocks * S_BLKSIZE / ENTRY_BYTES;
    DIR *dir = S_ISDIR(st.st_mode) ? open_dir(parent, name) : NULL;
    for (const char *inner; budget >= 0 && (inner = next_name(dir));)
        budget = measure(dirfd(dir), inner, budget);
    if (dir)
        closedir(dir);
    return budget;
}

/* Entry by entry, so that closing does not wait for it. What is mounted in it stays. */
static void delete_content(struct trash *trash, DIR *dir, int depth)
{
    for (const char *name; !atomic_load(&trash->closing) && (name = next_name(dir));) {
        if (unlinkat(dirfd(dir), name, 0) == 0)
            continue;
        DIR *inner = open_dir(dirfd(dir), name);
        if (inner && depth < DEPTH_MAX)
            delete_content(trash, inner, depth + 1);
        else if (inner)
            file_remove_at(dirfd(dir), name, NULL);
        if (inner)
            closedir(inner);
        if (unlinkat(dirfd(dir), name, AT_REMOVEDIR) < 0 && depth == 0 &&
            !atomic_load(&trash->closing))
            log_warn("node", "cannot delete %s/%s: %s", trash->dir, name, strerror(errno));
    }
}

static void *run(void *arg)
{
    struct trash *trash = arg;
    pthread_mutex_lock(&trash->lock);
    while (trash->filled) {
        trash->filled = false;
        pthread_mutex_unlock(&trash->lock);
        DIR *dir = open_dir(AT_FDCWD, trash->dir);
        if (dir) {
            delete_content(trash, dir, 0);
            closedir(dir);
        }
        pthread_mutex_lock(&trash->lock);
    }
    trash->running = false;
    pthread_cond_signal(&trash->ended);
    pthread_mutex_unlock(&trash->lock);
    return NULL;
}

static void wake(struct trash *trash)
{
    pthread_mutex_lock(&trash->lock);
    trash->filled = true;
    if (!trash->running)
        trash->running = thread_start(run, trash);
    pthread_mutex_unlock(&trash->lock);
}

struct trash *trash_open(const char *data_dir)
{
    struct trash *trash = mem_alloc(1, sizeof(*trash));
    trash->dir = str_printf("%s/trash", data_dir);
    pthread_mutex_init(&trash->lock, NULL);
    pthread_cond_init(&trash->ended, NULL);
    if (rmdir(trash->dir) < 0 && errno != ENOENT)
        wake(trash);
    return trash;
}

void trash_close(struct trash *trash)
{
    if (!trash)
        return;
    atomic_store(&trash->closing, true);
    pthread_mutex_lock(&trash->lock);
    while (trash->running)
        pthread_cond_wait(&trash->ended, &trash->lock);
    pthread_mutex_unlock(&trash->lock);
    pthread_cond_destroy(&trash->ended);
    pthread_mutex_destroy(&trash->lock);
    free(trash->dir);
    free(trash);
}

/* The caller may need the space for its next write. */
static bool is_nearly_full(const char *path)
{
    struct statvfs fs;
    return statvfs(path, &fs) < 0 || fs.f_bavail * fs.f_frsize < FULL_BYTES ||
           (fs.f_files > 0 && fs.f_favail < FULL_INODES);
}

int trash_remove(struct trash *trash, const char *path, struct err *err)
{
    uint64_t id;
    if (!trash || measure(AT_FDCWD, path, SMALL_ENTRIES) >= 0 || is_nearly_full(path))
        return file_remove_tree(path, err);
    random_bytes(&id, sizeof(id));
    cleanup_free char *target = str_printf("%s/%016" PRIx64, trash->dir, id);
    if (file_mkdirs(trash->dir, 0700, NULL) < 0 || rename(path, target) < 0)
        return file_remove_tree(path, err);
    /* After a power cut, half a tree must not be back under its name. */
    int rv = file_sync_parent(path, err);
    wake(trash);
    return rv;
}
