/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/swap/swap_file.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/log.h"
#include "base/os/process.h"
#include "runtime/common/internal.h"
#include "runtime/swap/swap_areas.h"
#include "runtime/swap/swap_limits.h"
#include "runtime/swap/swap_out.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/btrfs.h>
#include <linux/fs.h>
#include <linux/magic.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/swap.h>
#include <sys/syscall.h>
#include <unistd.h>

enum {
    MIB = 1 << 20,
    DISK_SPARE_BYTES = 1024 * MIB,  /* stays free for images, logs and the cluster state */
    MEMORY_SPARE_BYTES = 128 * MIB, /* stays available when a file is turned off */
    MKSWAP_MS = 300000,
    OUTPUT_MAX = 160,
};

#define TAG_NAME "CACHEDIR.TAG"

/* The first line is fixed by the Cache Directory Tagging Specification. */
static const char tag[] = "Signature: 8a477f597d28d172789f06886806bc55\n"
                          "# Wherry's swap file holds secrets. Do not back it up.\n";

/* The directory as /proc/swaps would name it. */
static char *directory_of(const struct runtime *rt)
{
    cleanup_free char *data = realpath(rt->data_dir, NULL);
    cleanup_free char *dir = str_printf("%s/swap", data ? data : rt->data_dir);
    char *real = realpath(dir, NULL);
    return real ? real : steal(&dir);
}

static bool is_on(const char *path)
{
    cleanup_swap_areas struct swap_areas areas;
    swap_areas_read(&areas);
    return swap_areas_find(&areas, path) != NULL;
}

/* --- removing --------------------------------------------------------------------------------- */

/* swapoff(2) reads everything back, and the OOM killer makes the room for that if need be. */
static int turn_off(const struct runtime *rt, const char *path, struct err *err)
{
    cleanup_swap_areas struct swap_areas areas;
    swap_areas_read(&areas);
    const struct swap_area *area = swap_areas_find(&areas, path);
    if (!area)
        return 0;
    int64_t elsewhere = (areas.bytes - area->bytes) - (areas.used_bytes - area->used_bytes);
    int64_t room = swap_out_read_room(rt).available_bytes - MEMORY_SPARE_BYTES + elsewhere;
    if (area->used_bytes > 0 && area->used_bytes > room)
        return err_set(err, ERR_BUSY,
                       "cannot turn off the old swap file: it holds %" PRId64
                       " MiB, and there is room for %" PRId64
                       " MiB in memory and other swap: stop or move some tasks",
                       area->used_bytes / MIB, room > 0 ? room / MIB : 0);
    log_info("swap", "turning off %s, which holds %" PRId64 " MiB", path, area->used_bytes / MIB);
    return swapoff(path) < 0 ? err_errno(err, errno, "turn off %s", path) : 0;
}

static bool is_swap_name(const char *name)
{
    size_t digits = strspn(name, "0123456789");
    return digits > 0 && str_equal(name + digits, "m");
}

/* Delete the swap files in @dir except @keep, which may be NULL. Those that are on stay, unless
 * @active is set. */
static int remove_others(const struct runtime *rt, const char *dir, const char *keep, bool active,
                         struct err *err)
{
    DIR *entries = opendir(dir);
    int rv = 0;
    for (struct dirent *e; rv == 0 && entries && (e = readdir(entries));) {
        cleanup_free char *path = str_printf("%s/%s", dir, e->d_name);
        if (!is_swap_name(e->d_name) || str_equal(path, keep) || (!active && is_on(path)))
            continue;
        rv = turn_off(rt, path, err);
        if (rv == 0 && unlink(path) < 0)
            rv = err_errno(err, errno, "delete %s", path);
    }
    if (entries)
        closedir(entries);
    return rv;
}

void swap_file_sweep(const struct runtime *rt)
{
    cleanup_free char *dir = directory_of(rt);
    struct err ignored;
    remove_others(rt, dir, NULL, false, &ignored);
}

/* --- creating --------------------------------------------------------------------------------- */

/* Others are refused before anything is allocated: on tmpfs, that would take the memory itself. */
static bool can_swap(const struct statfs *fs)
{
    uint32_t type = (uint32_t)fs->f_type;
    return type == EXT4_SUPER_MAGIC || type == XFS_SUPER_MAGIC || type == BTRFS_SUPER_MAGIC ||
           type == F2FS_SUPER_MAGIC;
}

/* On btrfs it is a subvolume, because one that holds an active swap file cannot be snapshotted. */
static int make_directory(const char *dir, struct err *err)
{
    cleanup_free char *above = str_printf("%.*s", (int)(strrchr(dir, '/') - dir), dir);
    cleanup_free char *tag_path = str_printf("%s/" TAG_NAME, dir);
    struct statfs fs;
    if (statfs(dir, &fs) < 0 && statfs(above, &fs) < 0)
        return err_errno(err, errno, "stat %s", above);
    if (!can_swap(&fs))
        return err_set(err, ERR_UNSUPPORTED,
                       "cannot create a swap file: %.120s is not on ext4, XFS, btrfs or F2FS: "
                       "mount one of them there, or "
                       "turn on a swap partition yourself",
                       dir);
    if ((uint32_t)fs.f_type == BTRFS_SUPER_MAGIC && !file_exists(dir)) {
        cleanup_close int fd = open(above, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
        struct btrfs_ioctl_vol_args subvolume = {.name = "swap"};
        if (fd < 0 || syscall(SYS_ioctl, fd, BTRFS_IOC_SUBVOL_CREATE, &subvolume) < 0)
            return err_errno(err, errno, "create subvolume %s", dir);
    }
    if (file_mkdirs(dir, 0700, err) < 0)
        return err->code;
    if (chmod(dir, 0700) < 0)
        return err_errno(err, errno, "chmod %s", dir);
    return file_exists(tag_path) ? 0 : file_write(tag_path, tag, strlen(tag), 0600, err);
}

static int64_t disk_room(const char *dir)
{
    struct statfs fs;
    int64_t bytes = statfs(dir, &fs) == 0 ? (int64_t)fs.f_bavail * (int64_t)fs.f_bsize : 0;
    return bytes - DISK_SPARE_BYTES;
}

/* The size of the files in @dir that are on. */
static int64_t bytes_on(const char *dir)
{
    cleanup_swap_areas struct swap_areas areas;
    cleanup_free char *prefix = str_printf("%s/", dir);
    int64_t bytes = 0;
    swap_areas_read(&areas);
    for (size_t i = 0; i < areas.list_n; i++)
        if (str_starts(areas.list[i].path, prefix))
            bytes += areas.list[i].bytes;
    return bytes;
}

/* The old file goes first only if the disk cannot hold both. */
static int make_room(const struct runtime *rt, const char *dir, int64_t bytes, struct err *err)
{
    int64_t room = disk_room(dir);
    if (bytes <= room)
        return 0;
    room += bytes_on(dir);
    if (bytes <= room)
        return remove_others(rt, dir, NULL, true, err);
    return err_set(err, ERR_NOSPACE,
                   "a swap file of %" PRId64
                   " MiB does not fit in %.100s, which has room for %" PRId64
                   " MiB if 1 GiB is to stay free: free disk space, or choose a smaller size",
                   bytes / MIB, dir, room > 0 ? room / MIB : 0);
}

/* File systems that lack a flag do not need it. */
static void add_flag(int fd, int flag)
{
    int flags = 0;
    if (syscall(SYS_ioctl, fd, FS_IOC_GETFLAGS, &flags) < 0)
        return;
    flags = (flags | flag) & ~FS_COMPR_FL;
    syscall(SYS_ioctl, fd, FS_IOC_SETFLAGS, &flags);
}

static int allocate(const char *path, int64_t bytes, struct err *err)
{
    cleanup_close int fd = open(path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd < 0)
        return err_errno(err, errno, "create %s", path);
    add_flag(fd, FS_NODUMP_FL);
    add_flag(fd, FS_NOCOW_FL); /* btrfs takes it only while the file is empty */
    /* The daemon has its own posix_fallocate(), for its log. */
    int error = posix_fallocate64(fd, 0, bytes);
    return error ? err_errno(err, error, "allocate %s", path) : 0;
}

static int format(const char *path, struct err *err)
{
    cleanup_buf struct buf out = BUF_INIT;
    const char *program = access("/sbin/mkswap", X_OK) == 0 ? "/sbin/mkswap" : "mkswap";
    int code = 0;
    if (process_run((const char *[]){program, path, NULL}, NULL, MKSWAP_MS, OUTPUT_MAX, &out, &code,
                    err) < 0)
        return err_wrap(err, "mkswap (from util-linux)");
    const char *said = str_or_empty(out.data);
    return code == 0 ? 0
                     : err_set(err, ERR_IO, "mkswap failed: %.*s", (int)strcspn(said, "\n"), said);
}

static int turn_on(const char *path, struct err *err)
{
    if (swapon(path, 0) == 0)
        return 0;
    if (errno == EINVAL)
        return err_set(err, ERR_UNSUPPORTED,
                       "the kernel does not accept %.120s as swap: see 'dmesg' for the reason",
                       path);
    return err_errno(err, errno, "turn on %s", path);
}

/* A file from before a reboot is used again, because the disk may have no room for a new one. */
static bool reuse(const char *path, int64_t bytes)
{
    struct stat st;
    return lstat(path, &st) == 0 && S_ISREG(st.st_mode) && st.st_size == bytes && st.st_uid == 0 &&
           (st.st_mode & 0777) == 0600 && swapon(path, 0) == 0;
}

static int create(const struct runtime *rt, const char *dir, const char *path, int64_t bytes,
                  struct err *err)
{
    if (remove_others(rt, dir, NULL, false, err) < 0 || make_room(rt, dir, bytes, err) < 0)
        return err->code;
    if (allocate(path, bytes, err) == 0 && format(path, err) == 0 && turn_on(path, err) == 0)
        return 0;
    unlink(path);
    return err->code;
}

int swap_file_set(const struct runtime *rt, int64_t bytes, struct err *err)
{
    cleanup_free char *dir = directory_of(rt);
    cleanup_free char *path = bytes ? str_printf("%s/%" PRId64 "m", dir, bytes / MIB) : NULL;
    check(bytes >= 0 && bytes % MIB == 0);
    if (path && !is_on(path)) {
        if (!swap_limits_read(rt).accounted)
            return err_set(err, ERR_UNSUPPORTED,
                           "cannot turn on swap, because the kernel would not count it against "
                           "memory limits: boot with cgroup_enable=memory swapaccount=1");
        if (make_directory(dir, err) < 0 ||
            (!reuse(path, bytes) && create(rt, dir, path, bytes, err) < 0))
            return err->code;
        log_info("swap", "turned on %s", path);
    }
    return remove_others(rt, dir, path, true, err);
}
