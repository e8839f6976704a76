/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/restic/restic_cache.h"

#include "base/base.h"
#include "base/digest.h"
#include "base/fs/file.h"
#include "runtime/common/internal.h"
#include "runtime/restic/restic.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fts.h>
#include <pthread.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    CACHE_MAX_BYTES = 1 << 30,
    NAME_BYTES = 8,
    NAME_SIZE = 2 * NAME_BYTES + 1,
};

/* A new directory must not be dropped before its creator has locked it. */
static pthread_mutex_t creating = PTHREAD_MUTEX_INITIALIZER;

static void name_of(const char *url, char ret[NAME_SIZE])
{
    unsigned char hash[DIGEST_BYTES];
    digest_of(url, strlen(url), hash);
    hex_encode(hash, NAME_BYTES, ret);
}

char *restic_cache_path(const struct runtime *rt, const char *url, const char *name)
{
    char directory[NAME_SIZE];
    name_of(url, directory);
    return str_printf("%s/restic/%s/%s", rt->data_dir, directory, name);
}

static int create_locked(const char *path, struct err *err)
{
    int rv = file_mkdirs(path, 0700, err);
    if (rv < 0)
        return rv;
    cleanup_close int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0 || TEMP_FAILURE_RETRY(flock(fd, LOCK_SH)) < 0 ||
        (mkdirat(fd, "cache", 0700) < 0 && errno != EEXIST) ||
        (mkdirat(fd, "tmp", 0700) < 0 && errno != EEXIST))
        return err_errno(err, errno, "create restic's cache in %s", path);
    return steal_fd(&fd);
}

int restic_cache_open(const struct runtime *rt, const char *url, struct err *err)
{
    cleanup_free char *path = restic_cache_path(rt, url, "");
    path[strlen(path) - 1] = '\0';
    pthread_mutex_lock(&creating);
    int fd = create_locked(path, err);
    pthread_mutex_unlock(&creating);
    return fd;
}

static int64_t measure(char *path)
{
    int64_t bytes = 0;
    FTS *walk = fts_open((char *[]){path, NULL}, FTS_PHYSICAL | FTS_NOCHDIR, NULL);
    if (!walk)
        return 0;
    for (const FTSENT *entry; (entry = fts_read(walk));)
        bytes += entry->fts_info == FTS_F ? entry->fts_statp->st_size : 0;
    fts_close(walk);
    return bytes;
}

void restic_cache_close(const struct runtime *rt, const char *url, int fd)
{
    cleanup_free char *cache = restic_cache_path(rt, url, "cache");
    struct err ignored;
    if (flock(fd, LOCK_EX | LOCK_NB) == 0) {
        file_remove_at(fd, "tmp", &ignored);
        if (measure(cache) > CACHE_MAX_BYTES)
            file_remove_at(fd, "cache", &ignored);
    }
    flock(fd, LOCK_UN); /* a child that is being started has a copy of it */
    close(fd);
}

static bool is_wanted(const char *name, const char *const *urls, size_t n)
{
    char wanted[NAME_SIZE];
    for (size_t i = 0; i < n; i++) {
        name_of(urls[i], wanted);
        if (str_equal(name, wanted))
            return true;
    }
    return false;
}

void restic_drop_caches(const struct runtime *rt, const char *const *urls, size_t n)
{
    cleanup_free char *path = str_printf("%s/restic", rt->data_dir);
    DIR *directory = opendir(path);
    struct err ignored;
    if (!directory)
        return;
    pthread_mutex_lock(&creating);
    for (const struct dirent *entry; (entry = readdir(directory));) {
        if (*entry->d_name == '.' || is_wanted(entry->d_name, urls, n))
            continue;
        cleanup_close int fd = openat(dirfd(directory), entry->d_name, O_RDONLY | O_CLOEXEC);
        if (fd >= 0 && flock(fd, LOCK_EX | LOCK_NB) == 0)
            file_remove_at(dirfd(directory), entry->d_name, &ignored);
    }
    pthread_mutex_unlock(&creating);
    closedir(directory);
}
