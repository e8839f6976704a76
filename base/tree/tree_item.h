/* SPDX-License-Identifier: Apache-2.0 */
/*
 * tree_item - one step of copying a directory tree.
 *
 * Every copy of a volume is a sequence of these, so all ways of copying keep the same things:
 * owners, modes, times, ACLs and other extended attributes, device nodes, hard links and holes.
 * Only sockets are left out.
 *
 *                    ┌──────────── on one node ───────────┐
 *     tree_reader ───┼──► encoded, between two nodes ─────┼──► tree_writer
 *                    └──► tar archive ──► wherry-image ───┘
 *
 * Pure functions; any thread.
 */
#ifndef WHERRY_BASE_TREE_TREE_ITEM_H
#define WHERRY_BASE_TREE_TREE_ITEM_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/stat.h>

struct buf;
struct err;

enum {
    TREE_LEVELS_MAX = 256,        /* of directories inside one another */
    TREE_BLOCK_BYTES = 128 << 10, /* the most that a reader puts into one item */
};

/* The numbers are sent between nodes. */
enum tree_item_kind {
    TREE_END,       /* of a pass; it is never encoded */
    TREE_CREATE,    /* @path is replaced by a new entry; a directory keeps its contents */
    TREE_UPDATE,    /* likewise, but a file keeps its contents too */
    TREE_HARD_LINK, /* @path is another name of @link */
    TREE_DATA,      /* the last file has @data at @offset */
    TREE_HOLE,      /* the last file has a hole of @size bytes at @offset */
    TREE_REMOVE,    /* @path is gone */
};

/* Its pointers are borrowed. Strings that it does not need may be NULL. */
struct tree_item {
    enum tree_item_kind kind;
    const char *path; /* relative, without "." or ".."; the top is "." */
    const char *link; /* also the text of a symbolic link */
    mode_t mode;      /* with the type */
    uid_t uid;
    gid_t gid;
    dev_t device;
    struct timespec accessed, modified;
    int64_t size, offset;
    const char *data; /* of an entry: its extended attributes, from tree_attribute_put() */
    size_t len;
};

/* The bytes that are still to be decoded. */
struct tree_bytes {
    const char *data;
    size_t len;
};

/* Append @item to @out. */
void tree_item_encode(const struct tree_item *item, struct buf *out);

/* Take the first item from @bytes, into which it then points. Fails with ERR_CORRUPT. */
int tree_item_decode(struct tree_bytes *bytes, struct tree_item *ret, struct err *err);

/* Append an extended attribute to the list @out. */
void tree_attribute_put(struct buf *out, const char *name, const void *value, size_t len);

/* Take the first attribute from @list, and return its name. Returns NULL if none is left whole. */
const char *tree_attribute_next(struct tree_bytes *list, struct tree_bytes *ret_value);

#endif
