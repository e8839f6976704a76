/* SPDX-License-Identifier: Apache-2.0 */
/*
 * listing - all that a directory tree has but the contents of its files, in memory.
 *
 * An entry takes about 100 bytes and its name. The tree is untrusted and may change at any time:
 * links are not followed, and only regular files and directories are opened. Blocking; one thread
 * at a time.
 */
#ifndef WHERRY_RUNTIME_MOMENT_LISTING_H
#define WHERRY_RUNTIME_MOMENT_LISTING_H

#include "base/buf.h"
#include "base/tree/tree_item.h"

struct tree_guard;

enum {
    LISTING_ENTRIES_MAX = 5000000,
};

struct listing_entry {
    uint64_t inode;
    int64_t size;
    int64_t stored_bytes; /* the size without the holes */
    int64_t changed_ns;
    struct timespec modified;
    dev_t special; /* the device that a device node stands for */
    uint32_t mode, uid, gid, links;
    uint32_t disk;   /* an index of listing.disks */
    uint32_t parent; /* an index of listing.entries, as is @first */
    /* The entries of a directory follow each other, sorted by name. */
    uint32_t first, children;
    /* Private: where the name and the other data of variable length are in listing.text. */
    uint32_t name, details, details_len, attributes_len;
};

/* A file system that has some of the entries. */
struct listing_disk {
    dev_t device;
    int fd;
    /* Once the file system is synced, every write to a file sets its change time. That is not so
     * for a file in memory, which can be written to through mmap(2) unnoticed. */
    bool tracks_writes;
};

struct listing {
    struct listing_entry *entries; /* the first one is the top */
    size_t entries_n;
    struct listing_disk *disks;
    size_t disks_n;
    bool has_attributes; /* some entry has an extended attribute */
    bool is_disturbed;   /* a directory changed while it was read */
    /* Private. */
    struct buf text;
    size_t capacity;
    int directory_fd;
    uint32_t directory;
};

struct listing_request {
    const char *path;  /* a directory or a regular file */
    char *const *only; /* unless this list is empty, the top directory has only these names */
    size_t only_n;
    bool syncs; /* sync each file system that @earlier does not have, before it is read */
    /* An earlier listing, which makes the new one faster, or NULL. It is trusted for the entries
     * whose change time is still the same, and is before @settled_ms. */
    const struct listing *earlier;
    int64_t settled_ms;
    const struct tree_guard *guard; /* it is asked now and then; may be NULL */
};

/* Read the tree of @request into a new listing. Sockets and annexes are left out, and so are the
 * extended attributes that belong to the node: trusted.* and the SELinux label. Fails with
 * ERR_TOOBIG if the tree is too large or too deep. */
int listing_read(const struct listing_request *request, struct listing **ret, struct err *err);

/* Free @listing, which may be NULL. */
void listing_free(struct listing *listing);

/* Return the room that the contents of the files take, without their holes. */
int64_t listing_bytes(const struct listing *listing);

/* Return the name of @entry, which is "" for the top. The string is borrowed. */
const char *listing_name(const struct listing *listing, const struct listing_entry *entry);

/* Return the path of @entry below the top. The caller frees it. */
char *listing_path(const struct listing *listing, const struct listing_entry *entry);

/* Return the target of the symbolic link @entry, without a terminator. */
struct tree_bytes listing_link(const struct listing *listing, const struct listing_entry *entry);

/* Return the extended attributes of @entry, for tree_attribute_next(). */
struct tree_bytes listing_attributes(const struct listing *listing,
                                     const struct listing_entry *entry);

/* Return the entry @name of @directory, or NULL if it has none. */
const struct listing_entry *listing_child(const struct listing *listing,
                                          const struct listing_entry *directory, const char *name);

/* Return the entry at @path, which is relative to the top, or NULL if there is none. */
const struct listing_entry *listing_find(const struct listing *listing, const char *path);

/* Open the regular file @entry for reading, even if a directory above it has been renamed. Returns
 * the descriptor, or -1 with errno set. That is ENOENT if another file has taken its name. */
int listing_open(struct listing *listing, const struct listing_entry *entry);

/* Return true if the open file @fd still has the size and the change time of @entry. */
bool listing_matches(const struct listing_entry *entry, int fd);

#endif
