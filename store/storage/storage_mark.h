/* SPDX-License-Identifier: Apache-2.0 */
/*
 * storage_mark - which volumes and host paths have held data on which node.
 *
 * Each node knows this from its own disk (runtime/volume/data_loss_guard.h) and copies it to the
 * state. A mark belongs to the node's name, so it still holds for a machine that takes that name
 * after a restore, a reinstallation or a replacement, and has no records of its own.
 *
 * A mark is a row that records this for one node and one volume or path. It makes tasks wait if
 * that data is missing, so that they do not start empty.
 */
#ifndef WHERRY_STORE_STORAGE_STORAGE_MARK_H
#define WHERRY_STORE_STORAGE_STORAGE_MARK_H

#include "base/record/record.h"

struct store;
struct volume;

enum {
    STORAGE_MARK_LEVEL = 10,
    STORAGE_MARKS_MAX = 100000,
};

struct storage_mark {
    int64_t id;
    char *node; /* its name */
    char *key;  /* storage_key() */
    int64_t created_index;
    int64_t modified_index;
} RECORD(storage_mark);

/* A node updates its own marks. Keys that are already as asked are fine. */
struct change_storage_mark {
    int64_t node_id;
    char **held;
    size_t held_n;
    char **cleared;
    size_t cleared_n;
    bool by_user; /* a user gave up the data of @cleared, which an event records */
} RECORD(change_storage_mark);

/* The name of the row for @key on the node called @node. The caller frees it. */
char *storage_mark_name(const char *node, const char *key);

/* True when @key, which may be NULL, has held data on the node called @node. */
bool storage_is_marked(struct store *store, const char *node, const char *key);

/* True when the tasks of @volume would wait for its data if its home, called @node, were removed.
 */
bool volume_waits_for_data(struct store *store, const struct volume *volume, const char *node);

#endif
