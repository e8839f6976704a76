/* SPDX-License-Identifier: Apache-2.0 */
/*
 * cluster_data - list all data that the cluster knows, with its node and the services that use it.
 *
 * Backups and their drills, the storage that they leave out, `node rm` and `status` all derive from
 * this one list, so that none of them overlooks a kind of data. datasets.h answers the same
 * question for one task. Volumes in memory are not data. Pure functions; the store's thread.
 *
 *     cleanup_cluster_data struct cluster_data data = cluster_data_read(store);
 */
#ifndef WHERRY_STORE_STORAGE_CLUSTER_DATA_H
#define WHERRY_STORE_STORAGE_CLUSTER_DATA_H

#include "store/storage/datasets.h"

struct storage_mark;

/* One mount of the data by a service that is not being removed. */
struct data_user {
    const struct service *service;
    const struct mount_spec *mount; /* NULL for a slot volume, which its image may have declared */
};

/* One volume, host path or changed project file on one node. A volume with two copies has one
 * entry, for its primary copy. All pointers are borrowed from the list. */
struct data_entry {
    enum dataset_kind kind; /* DATASET_SLOT is one volume of a slot here */
    char *name;             /* the volume's name on its node, the path, or "shop:./conf.json" */
    char *key;              /* under which it is marked (storage_mark.h); may be NULL */
    /* place.node_name is "" if the data is on no particular node: no task has been placed yet, it
     * is on a file server, or it is a host path that gives its services no home. */
    struct dataset_copy place;
    bool is_shared;   /* it is on a file server, so it outlasts any node */
    bool is_per_node; /* each node has its own data under this name, as for a global service */
    /* A named volume that only its node knows, as those of standalone containers. It has no row and
     * no users, and is listed once it has held data. */
    bool is_local;
    const struct volume *volume;
    const struct slot_data *slot;
    const char *target; /* for a slot volume: its entry in slot_copy.targets */
    struct data_user *users;
    size_t users_n;
};

struct cluster_data {
    struct data_entry *entries; /* named volumes, slot volumes, then host paths and files */
    size_t entries_n;
    /* What the entries point to. */
    struct data_index *index;
    struct service *services;
    struct storage_mark *marks;
    size_t services_n, marks_n;
};

/* List the data that @store knows now. The list stays valid when the store changes. */
struct cluster_data cluster_data_read(struct store *store);

/* Free the contents of @data. */
void cluster_data_release(struct cluster_data *data);
#define cleanup_cluster_data __attribute__((cleanup(cluster_data_release)))

/* Return true if the node of @entry was removed, or has not joined since a restore. */
bool data_entry_has_left(const struct data_entry *entry);

/* Return true if @entry is data that a global service has left on such a node. No task waits for
 * it, unless a node joins under that name. */
bool data_entry_is_left_behind(const struct data_entry *entry);

#endif
