/* SPDX-License-Identifier: Apache-2.0 */
/*
 * offsite_items - list what has to be backed up, on which node, and how.
 *
 * The nodes that run backups, `plan`, `status` and restores all use this list, so they agree. It is
 * the same for every target. Pure functions; the store's thread.
 *
 * A slot volume is one that belongs to a single replica, and its generation is a suffix of its name
 * that changes when it moves or is renewed (store/storage/slot_data.h).
 */
#ifndef WHERRY_STORE_OFFSITE_OFFSITE_ITEMS_H
#define WHERRY_STORE_OFFSITE_OFFSITE_ITEMS_H

#include "store/offsite/offsite.h"

struct offsite_item {
    enum offsite_kind kind;
    /* As in its job. Of a slot volume: its name without a generation. Each node's volume of a
     * global service is "NAME@NODE". An image has no job: it is saved with the state. */
    char *item;
    char *storage;  /* the volume's name on its node, or a reference to the image */
    char *entry;    /* the single file that the volume is (file_volume.h); "": none */
    char *stack;    /* "": it belongs to none, or to several */
    char *schedule; /* "": the target's; OFFSITE_OFF: it is not backed up */
    /* The node that has it. 0 for an image, which any node may have, and for an item that has no
     * data yet. */
    int64_t node_id;
    /* It has held data on this node, which is no longer in the cluster. With @node_id: its slot has
     * started there without that data, and the user has not dismissed the loss. */
    char *lost_node;
    bool is_on_namesake; /* @node_id has only the name of the machine that had it (dataset.h) */
    char **writers;      /* the services that can write to it, "shop.db" */
    size_t writers_n;
    char *dump_service; /* the writer whose dump is saved with it; "": none */
    bool stop;          /* a writer asks to be stopped for it */
    char *database;     /* "postgres" and the like, if a writer seems to keep one in it */
} RECORD(offsite_item);

/* offsite_run.live_database of a database that is mounted as a single file. Its WAL is in the
 * container or in another mount, so no backup has both. */
#define OFFSITE_WAL_FILE "WAL-mode SQLite"

/* The state, and all volumes, changed files and images, also those that are not backed up. Host
 * paths are listed as offsite_paths.h says. Volumes on a file server or in memory are not listed.
 * No string is NULL. Free the list with record_free_list(). */
void offsite_items_list(struct store *store, struct offsite_item **ret, size_t *ret_n);

/* The node that backs up the state and prunes: the oldest that is up and no witness. 0: none. */
int64_t offsite_coordinator(struct store *store);

/* When the schedule next wants a backup of @item, if the last good one began at @good_ms. 0: now,
 * since there is none. INT64_MAX: never. */
int64_t offsite_due_ms(const struct offsite_target *target, const struct offsite_item *item,
                       int64_t good_ms);

/* Why @item cannot be saved because of its lost_node, or NULL. The caller frees it. */
char *offsite_item_loss(const struct offsite_item *item);

#endif
