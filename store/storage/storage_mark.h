/* SPDX-License-Identifier: Apache-2.0 */
/*
 * storage_mark - record which volumes and host paths have held data on which node.
 *
 * A mark is a row that says that one volume or path has held data on one node. If the data is then
 * missing, the mark makes tasks wait, so that they do not start empty.
 *
 * Each node knows these facts from its own disk (runtime/volume/storage_identity.h) and copies them
 * to the cluster state. A mark is tied to the node's name. So it also applies to a machine that
 * takes that name after a restore, a reinstallation or a replacement, and has no records of its
 * own.
 */
#ifndef WHERRY_STORE_STORAGE_STORAGE_MARK_H
#define WHERRY_STORE_STORAGE_STORAGE_MARK_H

#include "base/record/record.h"

struct store;
struct volume;

enum {
    STORAGE_MARK_LEVEL = 10, /* the cluster feature level that marks require */
    STORAGE_MARK_LEFT_NODE_LEVEL = 12,
    STORAGE_MARKS_MAX = 100000,
};

struct storage_mark {
    int64_t id;
    char *node; /* the node's name */
    char *key;  /* the volume or path, as storage_key() returns it */
    int64_t created_index;
    int64_t modified_index;
} RECORD(storage_mark);

/* A node adds marks for the keys in @held, and removes its marks for the keys in @cleared. It is
 * not an error if a mark already exists or is already gone. */
struct change_storage_mark {
    int64_t node_id;
    char **held;
    size_t held_n;
    char **cleared;
    size_t cleared_n;
    bool by_user; /* a user gave up the data of @cleared; this is logged as an event */
    /* In place of @node_id, the name of a node that is not in the cluster. Then only @cleared is
     * used, and slots forget those of its volumes too. */
    char *left_node FIELD(.since = 12);
} RECORD(change_storage_mark);

/* Return the name of the row for @key on the node called @node. The caller frees it. */
char *storage_mark_name(const char *node, const char *key);

/* True when @key, which may be NULL, has held data on the node called @node. */
bool storage_mark_exists(struct store *store, const char *node, const char *key);

/* Return true if removing @node, the node that holds the data of @volume, would make the volume's
 * tasks wait for that data. */
bool volume_waits_for_data(struct store *store, const struct volume *volume, const char *node);

#endif
