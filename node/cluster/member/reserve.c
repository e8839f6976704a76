/* SPDX-License-Identifier: Apache-2.0 */
#include "node/cluster/member/reserve.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/log.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    RESERVE_FILL_BYTES = 256 << 10, /* at a time, since a large request may get nothing */
};

static pthread_mutex_t reserve_lock = PTHREAD_MUTEX_INITIALIZER; /* for changes of the sizes */
static char reserve_file[PATH_MAX], spare_file[PATH_MAX];
static dev_t reserve_device;

static int64_t held_in(const char *path)
{
    struct stat st;
    return lstat(path, &st) == 0 && S_ISREG(st.st_mode) ? st.st_size : 0;
}

void reserve_open(const char *data_dir)
{
    struct stat st;
    snprintf(reserve_file, sizeof(reserve_file), "%s/reserve", data_dir);
    snprintf(spare_file, sizeof(spare_file), "%s/spare", data_dir);
    reserve_device = stat(data_dir, &st) == 0 ? st.st_dev : 0;
}

int64_t reserve_bytes(void)
{
    return held_in(reserve_file) + held_in(spare_file);
}

void reserve_fill(void)
{
    if (held_in(reserve_file) >= RESERVE_BYTES)
        return;
    pthread_mutex_lock(&reserve_lock);
    cleanup_close int fd = open(reserve_file, O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
    int64_t size = held_in(reserve_file) / RESERVE_FILL_BYTES * RESERVE_FILL_BYTES;
    while (fd >= 0 && size < RESERVE_BYTES && fallocate(fd, 0, size, RESERVE_FILL_BYTES) == 0)
        size += RESERVE_FILL_BYTES;
    pthread_mutex_unlock(&reserve_lock);
}

void reserve_fill_spare(int64_t bytes)
{
    pthread_mutex_lock(&reserve_lock);
    cleanup_close int fd = open(spare_file, O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (fd < 0 || fallocate(fd, 0, 0, bytes) < 0)
        log_info("space", "cannot reserve spare disk space in %s: %s", spare_file, strerror(errno));
    pthread_mutex_unlock(&reserve_lock);
}

static int64_t shrink_file(const char *path, int64_t bytes)
{
    int64_t size = held_in(path), freed = size < bytes ? size : bytes;
    return freed > 0 && truncate(path, size - freed) == 0 ? freed : 0;
}

/* Returns false if both files are empty. */
static bool shrink_reserve(int64_t bytes)
{
    pthread_mutex_lock(&reserve_lock);
    int64_t freed = shrink_file(reserve_file, bytes);
    freed += shrink_file(spare_file, bytes - freed);
    pthread_mutex_unlock(&reserve_lock);
    return freed > 0;
}

bool reserve_release_step(void)
{
    return reserve_bytes() >= RESERVE_LOG_BYTES + RESERVE_STEP_BYTES &&
           shrink_reserve(RESERVE_STEP_BYTES);
}

bool reserve_release_spare(void)
{
    pthread_mutex_lock(&reserve_lock);
    /* Truncated, because XFS frees the blocks of a deleted file only later. */
    int64_t kept = RESERVE_LOG_BYTES - held_in(reserve_file);
    bool freed = shrink_file(spare_file, held_in(spare_file) - (kept > 0 ? kept : 0)) > 0;
    if (held_in(spare_file) == 0)
        unlink(spare_file);
    pthread_mutex_unlock(&reserve_lock);
    return freed;
}

/* The log's files are one step large. Nothing larger may use the reserve up. */
static bool may_use_reserve(int fd, off_t len)
{
    struct stat st;
    return len <= RESERVE_STEP_BYTES && fstat(fd, &st) == 0 && st.st_dev == reserve_device;
}

/* libraft creates each file of its log with this. The C library's has a second name. */
int posix_fallocate(int fd, off_t offset, off_t len)
{
    int error = posix_fallocate64(fd, offset, len);
    while (error == ENOSPC && may_use_reserve(fd, len) && shrink_reserve(RESERVE_STEP_BYTES))
        error = posix_fallocate64(fd, offset, len);
    return error;
}
