/* SPDX-License-Identifier: Apache-2.0 */
/*
 * offsite_items - list what has to be backed up, on which node, and how.
 *
 * The nodes that run backups, `plan`, `status` and restores all use this list, so they agree. It is
 * the same for every target, and derives from the list of all data (store/storage/cluster_data.h).
 * Pure functions; the store's thread.
 *
 * An item is one thing that is backed up, and a target is a repository that it is backed up to
 * (offsite.h). A slot volume is a volume of a single replica. Its name ends in a generation number,
 * which changes when the volume moves or is replaced by an empty one
 * (store/storage/slot_data.h).
 */
#ifndef WHERRY_STORE_OFFSITE_OFFSITE_ITEMS_H
#define WHERRY_STORE_OFFSITE_OFFSITE_ITEMS_H

#include "store/offsite/offsite.h"

struct offsite_item {
    enum offsite_kind kind;
    /* The item's name, as in offsite_job.item. For a slot volume, this is the volume's name without
     * the generation. Each node's volume of a global service is "NAME@NODE". An image has no job,
     * because it is saved with the state. */
    char *item;
    char *storage;  /* the volume's name on its node, or a reference to the image */
    char *entry;    /* the file's name, if the volume is one file (file_volume.h); else "" */
    char *stack;    /* "": the item belongs to no stack, or to several */
    char *schedule; /* "": the target's schedule; OFFSITE_OFF: the item is not backed up */
    /* The node that has the item. It is 0 for an image, which any node may have, and for an item
     * that has no data yet. */
    int64_t node_id;
    /* The name of the node on which the item's data was lost, or "". If @node_id is 0, that node is
     * no longer in the cluster. Otherwise the replica has started on @node_id without the data, and
     * the user has not dismissed the loss. */
    char *lost_node;
    /* @node_id has the same name as the node that had the data, but may be another machine
     * (datasets.h). */
    bool is_on_namesake;
    char **writers; /* the services that can write to the item, such as "shop.db" */
    size_t writers_n;
    char *dump_service; /* the writer whose dump is saved with the item; "": none */
    bool stop;          /* a writer asks to be stopped during the backup */
    char *database;     /* the kind of database that the item seems to hold, such as "postgres" */
} RECORD(offsite_item);

/* The value of offsite_run.live_database for a SQLite database that is mounted as a single file.
 * Its WAL is in the container or in another mount, so no backup has both the database and the WAL.
 */
#define OFFSITE_WAL_FILE "WAL-mode SQLite"

/* List the cluster's state and all volumes, changed project files and images, including items whose
 * backups are off. Host paths are listed as offsite_path.h says. Volumes on a file server,
 * in memory or known only to their node are not listed. No string is NULL. Free the list with
 * record_free_list(). */
void offsite_items_list(struct store *store, struct offsite_item **ret, size_t *ret_n);

/* Return the ID of the node that backs up the state and deletes expired backups, or 0 if there is
 * none. This is the oldest node that is up and is not a witness (a node that only votes). */
int64_t offsite_coordinator(struct store *store);

/* Return the time at which the next backup of @item is due, given that its last good backup began
 * at @good_ms. Returns 0 (now) if there has been no good backup, and INT64_MAX if no backup is ever
 * due. */
int64_t offsite_due_ms(const struct offsite_target *target, const struct offsite_item *item,
                       int64_t good_ms);

/* Return true if a service of @stack can write to @item. A host path or an external volume may
 * belong to no stack, or to another. */
bool offsite_item_is_written_by(const struct offsite_item *item, const char *stack);

/* If @item cannot be backed up because its data was lost (see lost_node), return a message that
 * says so. Otherwise return NULL. The caller frees the message. */
char *offsite_item_loss(const struct offsite_item *item);

#endif
