/* SPDX-License-Identifier: Apache-2.0 */
/* Files are kept and dropped with syscall(), which disk_calls.c does not report back here. */
#include "disk.h"

#include "base/fs/file.h"
#include "coordinator.h"

#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <libgen.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/sysmacros.h>
#include <unistd.h>

enum {
    WRITE_BACK_MS = 30000,
    PENDING_MAX = 1 << 16, /* only what is used takes memory */
    OPEN_DIRECTORIES_MAX = 16,
};

struct pending {
    struct pending *older;
    enum disk_change kind;
    enum disk_file_system fs;
    int64_t made_ms;
    bool is_stored;
    uint64_t inode;
    union {
        struct { /* A write is either all beyond the file's old end, or all before it. */
            int64_t offset, len, old_size;
            char old[DISK_BLOCK_BYTES];
        };
        struct {
            uint64_t directory, from_directory, from_inode;
            int64_t kept;
            char path[DISK_BLOCK_BYTES / 2], from[DISK_BLOCK_BYTES / 2];
        };
    };
};

/* All processes share this. */
static struct {
    struct disk {
        dev_t device;
        uint64_t mounts[DISK_REPLICATED];
        struct pending *newest;
        int64_t freed_blocks;
    } of[MACHINES];
    int64_t last_kept;
    struct pending *spare;
    size_t pool_n;
    struct pending pool[PENDING_MAX];
} * disks;

bool disk_loses_all;

/* --- where a file is -------------------------------------------------------------------------- */

void disk_on_mount(int machine, enum disk_file_system fs, const char *path)
{
    struct statx st;
    if (!disks)
        disks = mmap(NULL, sizeof(*disks), PROT_READ | PROT_WRITE,
                     MAP_SHARED | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    check(disks != MAP_FAILED && fs != DISK_REPLICATED);
    check(statx(AT_FDCWD, path, 0, STATX_MNT_ID, &st) == 0);
    disks->of[machine].device = makedev(st.stx_dev_major, st.stx_dev_minor);
    disks->of[machine].mounts[fs] = st.stx_mnt_id;
}

bool disk_find(int fd, const char *path, struct disk_file *ret)
{
    const int saved = errno, flags = AT_EMPTY_PATH | AT_SYMLINK_NOFOLLOW;
    struct statx st;
    const bool exists = disks && statx(fd, path, flags, STATX_BASIC_STATS | STATX_MNT_ID, &st) == 0;
    errno = saved;
    for (int machine = 0; exists && machine < MACHINES; machine++) {
        const struct disk *disk = &disks->of[machine];
        if (disk->device != makedev(st.stx_dev_major, st.stx_dev_minor))
            continue;
        *ret = (struct disk_file){.machine = machine,
                                  .inode = st.stx_ino,
                                  .mode = st.stx_mode,
                                  .links = st.stx_nlink,
                                  .size = (int64_t)st.stx_size};
        while (ret->fs != DISK_REPLICATED && disk->mounts[ret->fs] != st.stx_mnt_id)
            ret->fs++;
        return true;
    }
    return false;
}

/* The caller's path of @path on @machine. Links and renames between two of these cross no mount. */
static char *bare_path(int machine, const char *path)
{
    cleanup_free char *bare = str_printf(DISK_BARE "%s", path);
    return me ? steal(&bare) : machine_path(machine, bare);
}

static char *kept_path(int machine, int64_t kept)
{
    cleanup_free char *path = str_printf(DISK_KEPT "/%lld", (long long)kept);
    return bare_path(machine, path);
}

/* --- storing ---------------------------------------------------------------------------------- */

static void delete_kept(int machine, int64_t kept)
{
    cleanup_free char *path = kept ? kept_path(machine, kept) : NULL;
    check(!path || syscall(SYS_unlinkat, AT_FDCWD, path, 0) == 0);
}

/* Remove from the list what is marked as stored, or is old enough. */
static void forget_stored(int machine)
{
    for (struct pending **link = &disks->of[machine].newest, *p; (p = *link);) {
        if (!p->is_stored && world->now_ms - p->made_ms < WRITE_BACK_MS) {
            link = &p->older;
            continue;
        }
        if (p->kind != DISK_WRITE)
            delete_kept(machine, p->kept);
        *link = p->older;
        p->older = disks->spare;
        disks->spare = p;
    }
}

void disk_store_all(int machine)
{
    for (struct pending *p = disks->of[machine].newest; p; p = p->older)
        p->is_stored = true;
    forget_stored(machine);
}

void disk_store_file_system(const struct disk_file *file, bool contents)
{
    for (struct pending *p = disks->of[file->machine].newest; p; p = p->older)
        p->is_stored = p->fs == file->fs && (contents || p->kind != DISK_WRITE);
    forget_stored(file->machine);
}

static bool extends_file(const struct pending *write)
{
    return write->offset >= write->old_size;
}

static bool is_about(const struct pending *entry, uint64_t inode)
{
    return entry->inode == inode || entry->directory == inode || entry->from_inode == inode ||
           entry->from_directory == inode;
}

/* Store the writes to @file that overlap the bytes from @offset to @end, and the journal. */
static void store_range(const struct disk_file *file, int64_t offset, int64_t end, bool has_grown)
{
    struct pending *newest = disks->of[file->machine].newest;
    bool commits = has_grown;
    for (struct pending *p = newest; p; p = p->older) {
        p->is_stored = p->kind == DISK_WRITE && p->inode == file->inode && p->offset < end &&
                       p->offset + p->len > offset;
        commits |= p->is_stored && extends_file(p);
    }
    for (struct pending *p = newest; p; p = p->older)
        if (p->kind != DISK_WRITE && p->fs == file->fs)
            p->is_stored = commits = commits || is_about(p, file->inode);
    forget_stored(file->machine);
}

void disk_store_file(const struct disk_file *file)
{
    store_range(file, 0, INT64_MAX, false);
}

void disk_wait(void)
{
    if (me && world->machines[me->machine].sync_ms > 0)
        fiber_sleep(world->machines[me->machine].sync_ms);
}

/* --- space ------------------------------------------------------------------------------------ */

int64_t disk_freed_blocks(void)
{
    if (!world->machines[me->machine].disk_full)
        disks->of[me->machine].freed_blocks = 0;
    return disks->of[me->machine].freed_blocks;
}

bool disk_allocate(const struct disk_file *file, int64_t old_bytes, int64_t new_bytes)
{
    if (!me || file->fs == DISK_REPLICATED)
        return true;
    const int64_t left = disk_freed_blocks() + howmany(old_bytes, DISK_BLOCK_BYTES) -
                         howmany(new_bytes, DISK_BLOCK_BYTES);
    if (!world->machines[me->machine].disk_full)
        return true;
    if (left < 0) {
        errno = ENOSPC;
        return false;
    }
    disks->of[me->machine].freed_blocks = left;
    return true;
}

/* --- changes ---------------------------------------------------------------------------------- */

static struct pending *add_pending(const struct disk_file *file, enum disk_change kind)
{
    struct disk *disk = &disks->of[file->machine];
    struct pending *p = disks->spare;
    check(p || disks->pool_n < PENDING_MAX);
    if (p)
        disks->spare = p->older;
    else
        p = &disks->pool[disks->pool_n++];
    *p = (struct pending){.older = disk->newest,
                          .kind = kind,
                          .fs = file->fs,
                          .made_ms = world->now_ms,
                          .inode = file->inode};
    return disk->newest = p;
}

/* @fd may be open only for writing. */
static void read_old_bytes(int fd, struct pending *p)
{
    const int saved = errno;
    if (pread(fd, p->old, (size_t)p->len, p->offset) == p->len)
        return;
    cleanup_free char *path = str_printf("/proc/self/fd/%d", fd);
    cleanup_close int readable = open(path, O_RDONLY | O_CLOEXEC);
    check(pread(readable, p->old, (size_t)p->len, p->offset) == p->len);
    errno = saved;
}

void disk_on_write(const struct disk_file *file, int fd, int64_t offset, int64_t len, bool synced)
{
    const int64_t end = offset + len;
    if (synced || !me) {
        store_range(file, offset, end, end > file->size || !me);
        return;
    }
    while (offset < end) {
        struct pending *p = add_pending(file, DISK_WRITE);
        const int64_t block_end = roundup(offset + 1, DISK_BLOCK_BYTES);
        p->offset = offset;
        p->old_size = file->size;
        offset = extends_file(p) ? end : MIN(end, MIN(block_end, file->size));
        p->len = offset - p->offset;
        if (!extends_file(p))
            read_old_bytes(fd, p);
    }
}

bool disk_begin_entry(int fd, const char *path, bool deletes, struct disk_entry *ret)
{
    cleanup_free char *head = str_copy(path), *tail = str_copy(path);
    cleanup_close int directory = openat(fd, dirname(head), O_PATH | O_DIRECTORY | O_CLOEXEC);
    if (directory < 0 || !disk_find(directory, "", &ret->directory))
        return false;
    if (!me || ret->directory.fs == DISK_REPLICATED) {
        disk_store_file_system(&ret->directory, false);
        return false;
    }
    cleanup_free char *handle = str_printf("/proc/self/fd/%d", directory);
    const ssize_t len = readlink(handle, ret->path, sizeof(ret->path) - 1);
    check(len > 0);
    snprintf(ret->path + len, sizeof(ret->path) - (size_t)len, "/%s", basename(tail));
    ret->file = (struct disk_file){0};
    ret->kept = 0;
    if (disk_find(fd, path, &ret->file) && deletes && !S_ISDIR(ret->file.mode)) {
        ret->kept = ++disks->last_kept;
        cleanup_free char *bare = bare_path(me->machine, ret->path);
        cleanup_free char *kept = kept_path(me->machine, ret->kept);
        check(syscall(SYS_linkat, AT_FDCWD, bare, AT_FDCWD, kept, 0) == 0);
    }
    return true;
}

void disk_end_entry(const struct disk_entry *entry, const struct disk_entry *from,
                    enum disk_change kind, bool succeeded)
{
    struct disk_file file = entry->file;
    if (!succeeded || (from && from->file.inode == file.inode)) {
        delete_kept(me->machine, entry->kept);
        return;
    }
    /* The product would notice if a directory came back with another inode. */
    if (S_ISDIR(file.mode) && kind != DISK_EXCHANGE) {
        disk_allocate(&file, DISK_BLOCK_BYTES, 0);
        disk_store_file_system(&file, false);
        return;
    }
    if (entry->kept && S_ISREG(file.mode) && file.links == 1)
        disk_allocate(&file, file.size, 0);
    if (kind == DISK_CREATE)
        disk_find(AT_FDCWD, entry->path, &file);
    struct pending *p = add_pending(&entry->directory, kind);
    p->inode = file.inode;
    p->directory = entry->directory.inode;
    p->kept = entry->kept;
    check(str_fill(p->path, sizeof(p->path), entry->path));
    if (!from)
        return;
    p->from_inode = from->file.inode;
    p->from_directory = from->directory.inode;
    check(str_fill(p->from, sizeof(p->from), from->path));
}

/* --- a power cut ------------------------------------------------------------------------------ */

static struct pending *lost; /* the newest first */
static bool has_lost;

static bool are_ordered(const struct pending *a, const struct pending *b)
{
    if (a->kind == DISK_WRITE || b->kind == DISK_WRITE)
        return a->kind == b->kind && a->inode == b->inode;
    return a->fs == b->fs;
}

/* It draws from a generator of its own, so that the number of changes does not shift the faults. */
static void store_some(int machine)
{
    static const unsigned percents[] = {0, 0, 0, 10, 50, 100};
    uint64_t random = hash_bytes(world->random, &machine, sizeof(machine));
    const unsigned percent = percents[random_next(&random) % ARRAY_SIZE(percents)];
    for (struct pending *p = disks->of[machine].newest; p && !disk_loses_all; p = p->older) {
        if (p->is_stored || random_next(&random) % 100 >= percent)
            continue;
        for (struct pending *before = p; before; before = before->older)
            before->is_stored |= are_ordered(before, p);
    }
    forget_stored(machine);
}

static void report_loss(const char *what, const char *path)
{
    has_lost = true;
    if (world->verbose)
        fprintf(stderr, "%9.3f the power cut undoes %s %s\n", (double)world->now_ms / 1000, what,
                strstr(path, DISK_BARE) + strlen(DISK_BARE));
}

static void undo_entry(int machine, struct pending *p)
{
    cleanup_free char *path = bare_path(machine, p->path), *from = bare_path(machine, p->from);
    cleanup_free char *kept = kept_path(machine, p->kept);
    const unsigned flags = p->kind == DISK_EXCHANGE ? RENAME_EXCHANGE : 0;
    report_loss(*p->from ? "the rename to" : p->kept ? "the deletion of" : "the creation of", path);
    check(p->kind != DISK_CREATE || file_remove_tree(path, NULL) == 0);
    check(!*p->from || renameat2(AT_FDCWD, path, AT_FDCWD, from, flags) == 0);
    check(!p->kept || rename(kept, path) == 0);
    p->kept = 0;
}

static void undo_write(int fd, const struct pending *p)
{
    const int hole = FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE;
    if (!extends_file(p))
        check(pwrite(fd, p->old, (size_t)p->len, p->offset) == p->len);
    else if (lseek(fd, 0, SEEK_END) == p->offset + p->len)
        check(ftruncate(fd, p->old_size) == 0);
    else
        check(fallocate(fd, hole, p->offset, p->len) == 0);
}

static int undo_writes(const char *path, const struct stat *st, int type, struct FTW *at)
{
    cleanup_close int fd = -1;
    (void)type, (void)at;
    for (struct pending *p = lost; p; p = p->older) {
        if (p->kind != DISK_WRITE || p->inode != st->st_ino)
            continue;
        if (fd < 0)
            fd = open(path, O_WRONLY | O_CLOEXEC);
        undo_write(fd, p);
        p->inode = 0; /* the file may have another name too */
    }
    if (fd < 0)
        return 0;
    report_loss("writes to", path);
    return futimens(fd, (struct timespec[]){st->st_atim, st->st_mtim});
}

void disk_on_power_cut(int machine)
{
    struct disk *disk = &disks->of[machine];
    cleanup_free char *root = bare_path(machine, "");
    disk->mounts[DISK_VOLUMES] = 0; /* the kernel gives its ID to another mount */
    store_some(machine);
    lost = steal(&disk->newest); /* or else the calls that undo them would store them */
    has_lost = false;
    for (struct pending *p = lost; p; p = p->older)
        if (p->kind != DISK_WRITE)
            undo_entry(machine, p);
    check(!lost || nftw(root, undo_writes, OPEN_DIRECTORIES_MAX, FTW_PHYS) == 0);
    world->lossy_cuts += has_lost;
    disk->newest = steal(&lost);
    disk_store_all(machine);
}
