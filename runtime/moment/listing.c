/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/moment/listing.h"

#include "base/base.h"
#include "runtime/common/tree_copy.h"
#include "runtime/volume/annex.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/magic.h>
#include <sys/param.h>
#include <sys/syscall.h>
#include <sys/vfs.h>
#include <sys/xattr.h>
#include <unistd.h>

#ifndef SYS_listxattrat
#define SYS_listxattrat 465
#endif

enum {
    TEXT_MAX_BYTES = 512 << 20,
    DISKS_MAX = 250,            /* each takes a descriptor */
    ENTRIES_PER_QUESTION = 256, /* to the guard */
    NAMES_BUFFER_BYTES = 32 << 10,
};

/* The details of an entry are its attributes, and then a link's target or a directory's handle. */

union directory_handle {
    struct file_handle handle;
    char bytes[sizeof(struct file_handle) + MAX_HANDLE_SZ];
};

struct listing_walk {
    const struct listing_request *request;
    struct listing *listing;
    struct err *err;
    bool lacks_listxattrat;
    char names[XATTR_LIST_MAX], value[XATTR_SIZE_MAX];
    alignas(struct dirent64) char dirents[NAMES_BUFFER_BYTES];
};

static int64_t change_time_of(const struct stat *st)
{
    return st->st_ctim.tv_sec * 1000000000 + st->st_ctim.tv_nsec;
}

/* --- what it has ------------------------------------------------------------------------------ */

int64_t listing_bytes(const struct listing *listing)
{
    int64_t bytes = 0;
    for (const struct listing_entry *e = listing->entries;
         e < listing->entries + listing->entries_n; e++)
        bytes += S_ISREG(e->mode) ? e->stored_bytes / MAX(e->links, 1) : 0;
    return bytes;
}

const char *listing_name(const struct listing *listing, const struct listing_entry *entry)
{
    return listing->text.data + entry->name;
}

char *listing_path(const struct listing *listing, const struct listing_entry *entry)
{
    char *path = str_copy(listing_name(listing, entry));
    for (uint32_t up = entry->parent; up != 0; up = listing->entries[up].parent) {
        cleanup_free char *below = path;
        path = str_printf("%s/%s", listing_name(listing, &listing->entries[up]), below);
    }
    return path;
}

struct tree_bytes listing_attributes(const struct listing *listing,
                                     const struct listing_entry *entry)
{
    return (struct tree_bytes){listing->text.data + entry->details, entry->attributes_len};
}

struct tree_bytes listing_link(const struct listing *listing, const struct listing_entry *entry)
{
    return (struct tree_bytes){listing->text.data + entry->details + entry->attributes_len,
                               entry->details_len - entry->attributes_len};
}

const struct listing_entry *listing_child(const struct listing *listing,
                                          const struct listing_entry *directory, const char *name)
{
    for (size_t low = 0, high = directory->children; low < high;) {
        const size_t middle = low + (high - low) / 2;
        const struct listing_entry *entry = &listing->entries[directory->first + middle];
        const int order = strcmp(name, listing_name(listing, entry));
        if (order == 0)
            return entry;
        *(order < 0 ? &high : &low) = middle + (order > 0);
    }
    return NULL;
}

const struct listing_entry *listing_find(const struct listing *listing, const char *path)
{
    cleanup_free char *names = str_copy(path);
    const struct listing_entry *entry = listing->entries;
    for (char *rest = names; entry && rest && *rest;)
        entry = listing_child(listing, entry, strsep(&rest, "/"));
    return entry;
}

/* --- opening files ---------------------------------------------------------------------------- */

static bool is_same_file(const struct listing *listing, const struct listing_entry *entry, int fd)
{
    struct stat st;
    return fd >= 0 && fstat(fd, &st) == 0 && st.st_ino == entry->inode &&
           st.st_dev == listing->disks[entry->disk].device &&
           (st.st_mode & S_IFMT) == (entry->mode & S_IFMT);
}

static int open_by_handle(const struct listing *listing, const struct listing_entry *directory)
{
    const struct tree_bytes saved = listing_link(listing, directory);
    union directory_handle found;
    if (saved.len == 0)
        return -1;
    memcpy(found.bytes, saved.data, saved.len);
    return open_by_handle_at(listing->disks[directory->disk].fd, &found.handle,
                             O_PATH | O_DIRECTORY | O_CLOEXEC);
}

/* Returns a descriptor with O_PATH, which pins the entry without opening it, or -1. */
static int pin_entry(const struct listing *listing, const struct listing_entry *entry)
{
    if (entry == listing->entries)
        return fcntl(listing->disks[0].fd, F_DUPFD_CLOEXEC, 0);
    const bool is_cached = listing->directory_fd >= 0 && listing->directory == entry->parent;
    cleanup_close int parent =
        is_cached ? -1 : pin_entry(listing, &listing->entries[entry->parent]);
    cleanup_close int fd = openat(is_cached ? listing->directory_fd : parent,
                                  listing_name(listing, entry), O_PATH | O_NOFOLLOW | O_CLOEXEC);
    if (is_same_file(listing, entry, fd))
        return steal_fd(&fd);
    return S_ISDIR(entry->mode) ? open_by_handle(listing, entry) : -1;
}

int listing_open(struct listing *listing, const struct listing_entry *entry)
{
    check(S_ISREG(entry->mode));
    if (listing->directory_fd < 0 || listing->directory != entry->parent) {
        const int directory_fd = pin_entry(listing, &listing->entries[entry->parent]);
        cleanup_close_fn(&listing->directory_fd);
        listing->directory_fd = directory_fd;
        listing->directory = entry->parent;
    }
    cleanup_close int pinned = pin_entry(listing, entry);
    cleanup_free char *self = str_printf("/proc/self/fd/%d", pinned);
    errno = ENOENT;
    if (pinned < 0)
        return -1;
    const int fd = open(self, O_RDONLY | O_NOATIME | O_CLOEXEC);
    return fd < 0 && errno == EPERM ? open(self, O_RDONLY | O_CLOEXEC) : fd;
}

bool listing_matches(const struct listing_entry *entry, int fd)
{
    struct stat st;
    return fstat(fd, &st) == 0 && st.st_size == entry->size &&
           change_time_of(&st) == entry->changed_ns;
}

/* --- reading the tree ------------------------------------------------------------------------- */

static int fail_at(const struct listing_walk *w, size_t index)
{
    const int errnum = errno;
    cleanup_free char *path = listing_path(w->listing, &w->listing->entries[index]);
    return err_errno(w->err, errnum, "read ./%.150s", path);
}

static size_t find_disk(const struct listing *listing, dev_t device)
{
    size_t i = 0;
    while (i < listing->disks_n && listing->disks[i].device != device)
        i++;
    return i;
}

/* This and the functions up to describe() return -1 and set errno if they fail. */
static int add_disk(const struct listing_walk *w, const char *path, int flags,
                    const struct stat *st)
{
    const struct listing *earlier = w->request->earlier;
    struct listing_disk disk = {.device = st->st_dev, .fd = -1};
    struct statfs fs;
    struct stat found;
    cleanup_close int pinned = open(path, O_PATH | O_CLOEXEC | flags);
    cleanup_free char *self = str_printf("/proc/self/fd/%d", pinned);
    if (pinned < 0 || fstat(pinned, &found) < 0 || fstatfs(pinned, &fs) < 0)
        return -1;
    if (S_ISDIR(found.st_mode) || S_ISREG(found.st_mode))
        disk.fd = open(self, O_RDONLY | O_CLOEXEC);
    const size_t known = earlier ? find_disk(earlier, disk.device) : 0;
    disk.tracks_writes = earlier && known < earlier->disks_n
                             ? earlier->disks[known].tracks_writes
                             : w->request->syncs && fs.f_type != TMPFS_MAGIC &&
                                   fs.f_type != RAMFS_MAGIC && syncfs(disk.fd) == 0;
    LIST_ADD(w->listing->disks) = disk;
    return 0;
}

/* Before Linux 6.13 this needs @path, which leads through /proc and takes twice as long. */
static ssize_t list_attribute_names(struct listing_walk *w, int dir_fd, const char *name,
                                    const char *path)
{
    if (!*name)
        return listxattr(path, w->names, sizeof(w->names));
    if (!w->lacks_listxattrat) {
        const ssize_t n =
            syscall(SYS_listxattrat, dir_fd, name, AT_SYMLINK_NOFOLLOW, w->names, sizeof(w->names));
        if (n >= 0 || (errno != ENOSYS && errno != EPERM))
            return n;
        w->lacks_listxattrat = true;
    }
    return llistxattr(path, w->names, sizeof(w->names));
}

static int read_details(struct listing_walk *w, int dir_fd, const char *path,
                        struct listing_entry *entry)
{
    struct buf *text = &w->listing->text;
    const bool follows = !*listing_name(w->listing, entry);
    ssize_t n = list_attribute_names(w, dir_fd, listing_name(w->listing, entry), path);
    if (n < 0 && errno != EOPNOTSUPP)
        return -1;
    for (const char *name = w->names; n > 0 && name < w->names + n; name += strlen(name) + 1) {
        if (str_starts(name, "trusted.") || str_equal(name, "security.selinux"))
            continue;
        const ssize_t len =
            (follows ? getxattr : lgetxattr)(path, name, w->value, sizeof(w->value));
        if (len >= 0)
            tree_attribute_put(text, name, w->value, (size_t)len);
        else if (errno != ENODATA && errno != EOPNOTSUPP)
            return -1;
    }
    entry->attributes_len = (uint32_t)text->len - entry->details;
    n = S_ISLNK(entry->mode) ? readlink(path, w->value, PATH_MAX - 1) : 0;
    if (n > 0)
        buf_append(text, w->value, (size_t)n);
    return n < 0 ? -1 : 0;
}

static bool has_same_details(const struct listing_walk *w, const struct listing_entry *old,
                             const struct listing_entry *entry)
{
    return old && !S_ISDIR(entry->mode) && old->inode == entry->inode && old->mode == entry->mode &&
           old->changed_ns == entry->changed_ns &&
           old->changed_ns / 1000000 < w->request->settled_ms &&
           w->request->earlier->disks[old->disk].device == w->listing->disks[entry->disk].device;
}

/* Fill in all of @entry but its name and its place. Its name is "" if it is @dir_fd itself. */
static int describe(struct listing_walk *w, int dir_fd, const struct listing_entry *old,
                    struct listing_entry *entry)
{
    struct listing *listing = w->listing;
    const char *name = listing_name(listing, entry);
    const bool is_top = !*name;
    char path[NAME_MAX + 32];
    struct stat st;
    if (fstatat(dir_fd, name, &st, AT_SYMLINK_NOFOLLOW | AT_EMPTY_PATH) < 0)
        return -1;
    snprintf(path, sizeof(path), "/proc/self/fd/%d%s%s", dir_fd, is_top ? "" : "/", name);
    *entry = (struct listing_entry){.inode = st.st_ino,
                                    .size = st.st_size,
                                    .stored_bytes = MIN(st.st_size, st.st_blocks * S_BLKSIZE),
                                    .changed_ns = change_time_of(&st),
                                    .modified = st.st_mtim,
                                    .special = st.st_rdev,
                                    .mode = st.st_mode,
                                    .uid = st.st_uid,
                                    .gid = st.st_gid,
                                    .links = (uint32_t)st.st_nlink,
                                    .disk = (uint32_t)find_disk(listing, st.st_dev),
                                    .parent = entry->parent,
                                    .name = entry->name,
                                    .details = (uint32_t)listing->text.len};
    if (entry->disk == listing->disks_n && add_disk(w, path, is_top ? 0 : O_NOFOLLOW, &st) < 0)
        return -1;
    if (has_same_details(w, old, entry)) {
        buf_append(&listing->text, w->request->earlier->text.data + old->details, old->details_len);
        entry->attributes_len = old->attributes_len;
    } else if (read_details(w, dir_fd, path, entry) < 0) {
        return -1;
    }
    union directory_handle found = {.handle.handle_bytes = MAX_HANDLE_SZ};
    if (S_ISDIR(st.st_mode) && !is_top &&
        name_to_handle_at(AT_FDCWD, path, &found.handle, &(int){0}, 0) == 0)
        buf_append(&listing->text, found.bytes, sizeof(found.handle) + found.handle.handle_bytes);
    entry->details_len = (uint32_t)listing->text.len - entry->details;
    listing->has_attributes |= entry->attributes_len > 0;
    return 0;
}

static void add_entry(struct listing *listing, const char *name, size_t parent)
{
    if (listing->entries_n == listing->capacity) {
        listing->capacity += listing->capacity / 2 + 1;
        listing->entries =
            mem_resize(listing->entries, listing->capacity, sizeof(*listing->entries));
    }
    listing->entries[listing->entries_n++] =
        (struct listing_entry){.parent = (uint32_t)parent, .name = (uint32_t)listing->text.len};
    buf_append(&listing->text, name, strlen(name) + 1);
}

static bool is_wanted_name(const struct listing_request *request, size_t parent, const char *name)
{
    bool is_wanted = parent != 0 || request->only_n == 0;
    for (size_t i = 0; i < request->only_n; i++)
        is_wanted |= str_equal(request->only[i], name);
    return is_wanted && !str_equal(name, ".") && !str_equal(name, "..") &&
           !str_equal(name, ANNEXES);
}

static int check_size(const struct listing_walk *w)
{
    if (w->listing->disks_n > DISKS_MAX)
        return err_set(w->err, ERR_TOOBIG, "it has more than %d mounts or subvolumes", DISKS_MAX);
    if (w->listing->entries_n <= LISTING_ENTRIES_MAX && w->listing->text.len <= TEXT_MAX_BYTES)
        return 0;
    return err_set(w->err, ERR_TOOBIG,
                   "it has more than %d files, or over %d MiB of names and attributes",
                   LISTING_ENTRIES_MAX, TEXT_MAX_BYTES >> 20);
}

static int read_names(struct listing_walk *w, int fd, size_t index)
{
    ssize_t n;
    while ((n = getdents64(fd, w->dirents, sizeof(w->dirents))) > 0) {
        for (ssize_t at = 0; at < n;) {
            const struct dirent64 *e = (const void *)(w->dirents + at);
            if (is_wanted_name(w->request, index, e->d_name))
                add_entry(w->listing, e->d_name, index);
            at += e->d_reclen;
        }
        if (check_size(w) < 0)
            return w->err->code;
    }
    return n < 0 && errno != ENOENT ? fail_at(w, index) : 0;
}

static int compare_entry_names(const void *a, const void *b, void *listing)
{
    return strcmp(listing_name(listing, a), listing_name(listing, b));
}

static const struct listing_entry *find_old(const struct listing_walk *w,
                                            const struct listing_entry *old_directory, size_t index)
{
    const char *name = listing_name(w->listing, &w->listing->entries[index]);
    return old_directory ? listing_child(w->request->earlier, old_directory, name) : NULL;
}

static int read_children(struct listing_walk *w, int fd, size_t index,
                         const struct listing_entry *old)
{
    struct listing *listing = w->listing;
    const struct tree_guard *guard = w->request->guard;
    const size_t first = listing->entries_n;
    size_t kept = first;
    if (read_names(w, fd, index) < 0)
        return w->err->code;
    qsort_r(listing->entries + first, listing->entries_n - first, sizeof(*listing->entries),
            compare_entry_names, listing);
    for (size_t i = first; i < listing->entries_n; i++) {
        struct listing_entry *entry = &listing->entries[i];
        if (check_size(w) < 0 ||
            (guard && i % ENTRIES_PER_QUESTION == 0 && guard->ask(guard->arg, false, w->err) < 0))
            return w->err->code;
        /* A directory that changes meanwhile can list a name twice. */
        if (kept > first && compare_entry_names(&listing->entries[kept - 1], entry, listing) == 0)
            continue;
        const int rv = describe(w, fd, find_old(w, old, i), entry);
        if (rv < 0 && errno != ENOENT && errno != EINVAL)
            return fail_at(w, i);
        listing->is_disturbed |= rv < 0;
        if (rv == 0 && !S_ISSOCK(entry->mode))
            listing->entries[kept++] = *entry;
    }
    listing->entries_n = kept;
    listing->entries[index].first = (uint32_t)first;
    listing->entries[index].children = (uint32_t)(kept - first);
    return 0;
}

static int read_directory(struct listing_walk *w, int fd, size_t index,
                          const struct listing_entry *old, int depth)
{
    struct listing *listing = w->listing;
    const size_t first = listing->entries_n;
    if (depth > TREE_LEVELS_MAX)
        return err_set(w->err, ERR_TOOBIG, "its directories are nested more than %d levels deep",
                       TREE_LEVELS_MAX);
    if (read_children(w, fd, index, old) < 0)
        return w->err->code;
    for (size_t i = first, end = listing->entries_n; i < end; i++) {
        const struct listing_entry *entry = &listing->entries[i];
        if (!S_ISDIR(entry->mode))
            continue;
        cleanup_close int below = openat(fd, listing_name(listing, entry),
                                         O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
        if (below < 0 && errno != ENOENT && errno != ENOTDIR && errno != ELOOP)
            return fail_at(w, i);
        if (!is_same_file(listing, entry, below))
            listing->is_disturbed = true;
        else if (read_directory(w, below, i, find_old(w, old, i), depth + 1) < 0)
            return w->err->code;
    }
    listing->is_disturbed |= !listing_matches(&listing->entries[index], fd);
    return 0;
}

int listing_read(const struct listing_request *request, struct listing **ret, struct err *err)
{
    cleanup_free struct listing_walk *w = mem_alloc(1, sizeof(*w));
    cleanup_close int top = open(request->path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    if (top < 0)
        return err_errno(err, errno, "open %.150s", request->path);
    struct listing *listing = w->listing = mem_alloc(1, sizeof(*listing));
    w->request = request;
    w->err = err;
    listing->directory_fd = -1;
    add_entry(listing, "", 0);
    int rv = describe(w, top, NULL, listing->entries) < 0 ? fail_at(w, 0) : 0;
    if (rv == 0 && S_ISDIR(listing->entries->mode))
        rv = read_directory(w, top, 0, request->earlier ? request->earlier->entries : NULL, 0);
    if (rv < 0)
        listing_free(listing);
    else
        *ret = listing;
    return rv;
}

void listing_free(struct listing *listing)
{
    if (!listing)
        return;
    for (size_t i = 0; i < listing->disks_n; i++)
        cleanup_close_fn(&listing->disks[i].fd);
    cleanup_close_fn(&listing->directory_fd);
    buf_release(&listing->text);
    free(listing->disks);
    free(listing->entries);
    free(listing);
}
