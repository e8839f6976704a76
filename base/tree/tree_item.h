/* SPDX-License-Identifier: Apache-2.0 */
/*
 * tree_item - one step of copying a directory tree.
 *
 * Every copy of a volume is a sequence of these items, so all ways of copying preserve the same
 * things: owners, modes, times, ACLs and other extended attributes, device nodes, hard links and
 * holes. Only sockets are left out.
 *
 *                    ┌──────────── on one node ───────────┐
 *     tree_reader ───┼──► encoded, between two nodes ─────┼──► tree_writer
 *                    └──► tar archive ──► wherry-image ───┘
 *
 * Pure functions; any thread.
 */
#ifndef WHERRY_BASE_TREE_TREE_ITEM_H
#define WHERRY_BASE_TREE_TREE_ITEM_H

#include <stddef.h>
#include <stdint.h>
#include <sys/stat.h>

struct buf;
struct err;

enum {
    TREE_LEVELS_MAX = 256,        /* the deepest nesting of directories */
    TREE_BLOCK_BYTES = 128 << 10, /* the most data that a reader puts into one item */
};

/* The numbers are sent between nodes. */
enum tree_item_kind {
    TREE_END,       /* ends one pass over the tree; it is never encoded */
    TREE_CREATE,    /* @path is replaced by a new entry; a directory keeps its contents */
    TREE_UPDATE,    /* like TREE_CREATE, but a regular file also keeps its contents */
    TREE_HARD_LINK, /* @path is another name of @link */
    TREE_DATA,      /* the most recent file has @data at @offset */
    TREE_HOLE,      /* the most recent file has a hole of @size bytes at @offset */
    TREE_REMOVE,    /* @path is gone */
};

/* An item borrows its pointers. Strings that its kind does not need may be NULL. */
struct tree_item {
    enum tree_item_kind kind;
    const char *path; /* relative, without "." or ".."; the top is "." */
    const char *link; /* the target of a hard link or of a symbolic link */
    mode_t mode;      /* includes the file type bits */
    uid_t uid;
    gid_t gid;
    dev_t device;
    struct timespec accessed, modified;
    int64_t size, offset;
    /* For TREE_DATA, the file's bytes. For TREE_CREATE and TREE_UPDATE, the entry's extended
     * attributes, as written by tree_attribute_put(). */
    const char *data;
    size_t len;
};

/* The bytes that are still to be decoded. */
struct tree_bytes {
    const char *data;
    size_t len;
};

/* Append @item to @out. */
void tree_item_encode(const struct tree_item *item, struct buf *out);

/* Decode the first item of @bytes into *@ret, and advance @bytes past it. The item points into the
 * decoded data. Fails with ERR_CORRUPT. */
int tree_item_decode(struct tree_bytes *bytes, struct tree_item *ret, struct err *err);

/* Append an extended attribute to the list @out. */
void tree_attribute_put(struct buf *out, const char *name, const void *value, size_t len);

/* Take the first attribute from @list, and return its name. Returns NULL if no complete attribute
 * is left. */
const char *tree_attribute_next(struct tree_bytes *list, struct tree_bytes *ret_value);

#endif
