/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The calls of the C library that change files. Each is carried out, and reported to the model of
 * the disks (disk.h). These definitions come first, so libuv, libraft and SQLite use them too.
 */
#undef _FORTIFY_SOURCE /* it has its own open() */
#include "disk.h"

#include "world.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/fs.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/ioctl.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#define SAME_AS(name) __attribute__((alias(#name)))

static bool find_regular(int fd, struct disk_file *ret)
{
    return disk_find(fd, "", ret) && S_ISREG(ret->mode);
}

/* --- contents --------------------------------------------------------------------------------- */

/* Returns false if the disk has no room. An @offset of -1 is the file's position. */
static bool begin_write(int fd, int64_t offset, int64_t len, bool synced)
{
    struct disk_file file;
    if (len == 0 || !find_regular(fd, &file))
        return true;
    const int mode = fcntl(fd, F_GETFL);
    synced |= (mode & O_DSYNC) != 0;
    if (synced)
        disk_wait();
    if (synced && !find_regular(fd, &file)) /* it may have changed meanwhile */
        return true;
    if (mode & O_APPEND)
        offset = file.size;
    else if (offset < 0)
        offset = lseek(fd, 0, SEEK_CUR);
    if (!disk_allocate(&file, file.size, MAX(file.size, offset + len)))
        return false;
    disk_on_write(&file, fd, offset, len, synced);
    return true;
}

ssize_t pwritev2(int fd, const struct iovec *parts, int n, off_t offset, int flags)
{
    int64_t len = 0;
    for (int i = 0; i < n; i++)
        len += (int64_t)parts[i].iov_len;
    if (!begin_write(fd, offset, len, flags & (RWF_DSYNC | RWF_SYNC)))
        return -1;
    return syscall(SYS_pwritev2, fd, parts, (long)n, offset, 0L, 0L);
}

ssize_t pwritev(int fd, const struct iovec *parts, int n, off_t offset)
{
    return pwritev2(fd, parts, n, offset, 0);
}

/* A reflink is a copy. */
int ioctl(int fd, unsigned long request, ...)
{
    char block[DISK_BLOCK_BYTES];
    va_list args;
    va_start(args, request);
    const long argument = va_arg(args, long);
    va_end(args);
    if (request != FICLONE || !me || !world->has_reflinks)
        return (int)syscall(SYS_ioctl, fd, request, argument);
    for (ssize_t at = 0, n; (n = pread((int)argument, block, sizeof(block), at)) != 0; at += n)
        if (n < 0 || pwrite(fd, block, (size_t)n, at) != n)
            return -1;
    return 0;
}

ssize_t writev(int fd, const struct iovec *parts, int n)
{
    return pwritev2(fd, parts, n, -1, 0);
}

ssize_t pwrite(int fd, const void *data, size_t len, off_t offset)
{
    return begin_write(fd, offset, (int64_t)len, false)
               ? syscall(SYS_pwrite64, fd, data, len, offset)
               : -1;
}

ssize_t write(int fd, const void *data, size_t len)
{
    return begin_write(fd, -1, (int64_t)len, false) ? syscall(SYS_write, fd, data, len) : -1;
}

ssize_t pwrite64(int fd, const void *data, size_t len, off64_t offset) SAME_AS(pwrite);
ssize_t pwritev64(int fd, const struct iovec *parts, int n, off64_t offset) SAME_AS(pwritev);

/* --- sizes ------------------------------------------------------------------------------------ */

int ftruncate(int fd, off_t size)
{
    struct disk_file file;
    if (find_regular(fd, &file) && size != file.size) {
        if (!disk_allocate(&file, file.size, size))
            return -1;
        if (size < file.size)
            disk_on_write(&file, fd, size, file.size - size, true);
        disk_store_file_system(&file, false);
    }
    return (int)syscall(SYS_ftruncate, fd, size);
}

int ftruncate64(int fd, off64_t size) SAME_AS(ftruncate);

int truncate(const char *path, off_t size)
{
    cleanup_close int fd = open(path, O_WRONLY | O_CLOEXEC);
    return fd < 0 ? -1 : ftruncate(fd, size);
}

/* Space that is only set aside needs no memory. */
int fallocate(int fd, int mode, off_t offset, off_t len)
{
    struct stat st;
    if (mode != 0 || fstat(fd, &st) < 0)
        return (int)syscall(SYS_fallocate, fd, mode, offset, len);
    return st.st_size >= offset + len ? 0 : ftruncate(fd, offset + len);
}

int posix_fallocate64(int fd, off64_t offset, off64_t len)
{
    return fallocate(fd, 0, offset, len) < 0 ? errno : 0;
}

/* --- syncs ------------------------------------------------------------------------------------ */

static int sync_file(int fd, bool whole_file_system)
{
    struct disk_file file;
    if (syscall(SYS_fsync, fd) < 0) /* as with O_PATH */
        return -1;
    if (!disk_find(fd, "", &file))
        return 0;
    fiber_reach_crash_point();
    disk_wait();
    if (whole_file_system)
        disk_store_file_system(&file, true);
    else
        disk_store_file(&file);
    return 0;
}

int fsync(int fd)
{
    return sync_file(fd, false);
}

int fdatasync(int fd) SAME_AS(fsync);

int syncfs(int fd)
{
    return sync_file(fd, true);
}

void sync(void)
{
    disk_wait();
    disk_store_all(me->machine);
}

/* --- directory entries ------------------------------------------------------------------------ */

/* Returns @entry, or NULL if its change cannot be lost. */
static struct disk_entry *begin(int at, const char *path, bool deletes, struct disk_entry *entry)
{
    return disk_begin_entry(at, path, deletes, entry) ? entry : NULL;
}

/* Returns @rv, which is the result of the change. */
static int end(const struct disk_entry *entry, enum disk_change kind, long rv)
{
    if (entry)
        disk_end_entry(entry, NULL, kind, rv >= 0);
    return (int)rv;
}

static int open_file(int at, const char *path, int flags, va_list args)
{
    const bool has_mode = flags & O_CREAT || (flags & O_TMPFILE) == O_TMPFILE;
    const mode_t mode = has_mode ? va_arg(args, mode_t) : 0;
    struct disk_entry room;
    struct disk_file file;
    const bool exists = flags & (O_CREAT | O_TRUNC) && disk_find(at, path, &file);
    const bool empties = exists && flags & O_TRUNC && S_ISREG(file.mode);
    const struct disk_entry *entry =
        flags & O_CREAT && !exists ? begin(at, path, false, &room) : NULL;
    const long fd = syscall(SYS_openat, at, path, empties ? flags & ~O_TRUNC : flags, mode);
    check(fd < 0 || !empties || ftruncate((int)fd, 0) == 0);
    /* /dev/null is a mount in a directory of the disk. */
    return end(entry && disk_find((int)fd, "", &file) ? entry : NULL, DISK_CREATE, fd);
}

int openat(int at, const char *path, int flags, ...)
{
    va_list args;
    va_start(args, flags);
    const int fd = open_file(at, path, flags, args);
    va_end(args);
    return fd;
}

int open(const char *path, int flags, ...)
{
    va_list args;
    va_start(args, flags);
    const int fd = open_file(AT_FDCWD, path, flags, args);
    va_end(args);
    return fd;
}

int open64(const char *path, int flags, ...) SAME_AS(open);

int mkdirat(int at, const char *path, mode_t mode)
{
    struct disk_entry room;
    const bool exists = fstatat(at, path, &(struct stat){0}, AT_SYMLINK_NOFOLLOW) == 0;
    const struct disk_entry *entry = exists ? NULL : begin(at, path, false, &room);
    const bool fits = !entry || disk_allocate(&entry->directory, 0, DISK_BLOCK_BYTES);
    return end(entry, DISK_CREATE, fits ? syscall(SYS_mkdirat, at, path, mode) : -1);
}

int linkat(int from_at, const char *from, int at, const char *path, int flags)
{
    struct disk_entry room;
    const struct disk_entry *entry = begin(at, path, false, &room);
    return end(entry, DISK_CREATE, syscall(SYS_linkat, from_at, from, at, path, flags));
}

int symlinkat(const char *target, int at, const char *path)
{
    struct disk_entry room;
    const struct disk_entry *entry = begin(at, path, false, &room);
    return end(entry, DISK_CREATE, syscall(SYS_symlinkat, target, at, path));
}

int unlinkat(int at, const char *path, int flags)
{
    struct disk_entry room;
    const struct disk_entry *entry =
        disk_find(at, path, &room.file) ? begin(at, path, true, &room) : NULL;
    return end(entry, DISK_DELETE, syscall(SYS_unlinkat, at, path, flags));
}

int renameat2(int from_at, const char *from, int at, const char *path, unsigned flags)
{
    struct disk_entry source, target;
    const bool exchanges = flags & RENAME_EXCHANGE;
    const bool may_be_lost = disk_begin_entry(from_at, from, false, &source) &&
                             disk_begin_entry(at, path, !exchanges, &target);
    const long rv = syscall(SYS_renameat2, from_at, from, at, path, flags);
    if (may_be_lost)
        disk_end_entry(&target, &source, exchanges ? DISK_EXCHANGE : DISK_RENAME, rv == 0);
    return (int)rv;
}

int renameat(int from_at, const char *from, int at, const char *path)
{
    return renameat2(from_at, from, at, path, 0);
}

int rename(const char *from, const char *path)
{
    return renameat2(AT_FDCWD, from, AT_FDCWD, path, 0);
}

int mkdir(const char *path, mode_t mode)
{
    return mkdirat(AT_FDCWD, path, mode);
}

int link(const char *from, const char *path)
{
    return linkat(AT_FDCWD, from, AT_FDCWD, path, 0);
}

int symlink(const char *target, const char *path)
{
    return symlinkat(target, AT_FDCWD, path);
}

int unlink(const char *path)
{
    return unlinkat(AT_FDCWD, path, 0);
}

int rmdir(const char *path)
{
    return unlinkat(AT_FDCWD, path, AT_REMOVEDIR);
}
