/* SPDX-License-Identifier: Apache-2.0 */
/*
 * datasets - find out what data a task has, and on which nodes.
 *
 * A dataset is storage whose contents outlast a task: a named volume, the volumes of a slot, a
 * writable host path, or a project file that a program has changed. The state records each kind in
 * rows of its own, which this module joins. It implements the first table of
 * docs/reference/storage.md.
 *
 * Pure functions; any thread.
 *
 * A slot is one replica's position in a service; it stays when its task is replaced. A home is a
 * node that holds the data, so that the tasks which use it run there.
 */
#ifndef WHERRY_STORE_STORAGE_DATASETS_H
#define WHERRY_STORE_STORAGE_DATASETS_H

#include "store/storage/host_path.h"
#include "store/storage/slot_data.h"

struct store;

enum dataset_kind {
    DATASET_VOLUME,
    DATASET_SLOT, /* all anonymous and per-replica volumes of one slot */
    DATASET_HOST_PATH,
    DATASET_FILE,
};

/* What happens to a task when the node with its data is drained. If a task has several datasets,
 * the highest value applies.
 */
enum on_drain {
    ON_DRAIN_MOVE,   /* the task just moves, because the data does not tie it to a node */
    ON_DRAIN_COPY,   /* the data is copied to the task's new node */
    ON_DRAIN_SWITCH, /* the task moves to the node with the volume's second copy */
    ON_DRAIN_WAIT,   /* the task cannot move, and waits for the node */
} WORDS(on_drain);

/* What happens to a task when the node with its data is lost, once the service's failover time is
 * over. If a task has several datasets, the highest value applies. */
enum on_loss {
    ON_LOSS_MOVE,        /* the task just moves, because the data does not tie it to a node */
    ON_LOSS_PROMOTE,     /* the task moves to the node with the volume's second copy */
    ON_LOSS_START_EMPTY, /* the task starts on another node without the data */
    ON_LOSS_WAIT,        /* the task waits for the node to return */
};

struct dataset_copy {
    const struct node *node; /* the node with this copy; NULL if it has left the cluster */
    /* If @node is NULL, this is the node that has since joined under the same name, if any. It may
     * be a new machine, or the old machine after a restore of the cluster. Only its disk can tell
     * which. So a task is placed there, but the node does not start the task until the data is
     * there (storage_mark.h). The namesake then becomes @node. */
    const struct node *namesake;
    const char *node_name;
    bool is_current;   /* false: the copy is out of date, or a task has started without it */
    bool is_unwritten; /* a task was placed at this host path, but no data has been seen there */
};

/* One dataset of a task. Its pointers to rows are borrowed from the data_index that it was found
 * in. */
struct dataset {
    enum dataset_kind kind;
    char *name; /* "shop_data", "shop.db.1", "/srv/photos" or "shop:./conf.json" */
    enum on_drain on_drain;
    enum on_loss on_loss;
    /* The copy in use comes first. The list is empty until a task has been placed. */
    struct dataset_copy *copies;
    size_t copies_n;
    bool is_shared;    /* the data is on a file server, so it outlasts any node */
    bool is_read_only; /* it is a named volume, and no mount of the task can write to it */
    const struct mount_spec *mount; /* for a named volume or a file: its first mount */
    /* The dataset's row is in one of these fields, depending on @kind. All are NULL if there is no
     * row yet. */
    const struct volume *volume;
    const struct slot_data *slot;
    const struct host_path *path;
};

struct datasets {
    struct dataset *list;
    size_t list_n;
    enum on_drain on_drain; /* the highest value among the datasets in @list */
    enum on_loss on_loss;
};

/* The rows that say where data is. */
struct data_rows {
    const struct node *nodes; /* sorted by ID */
    const struct volume *volumes;
    const struct slot_data *slots;
    const struct host_path *paths;
    size_t nodes_n, volumes_n, slots_n, paths_n;
};

struct data_index;

/* Create an index of @rows, which must outlive it. */
struct data_index *data_index_new(const struct data_rows *rows);

/* Create an index of a copy of the rows that @store has now. */
struct data_index *data_index_read(struct store *store);

/* Like data_index_read(), but with only the volumes, host paths and slot of @task, which runs
 * @spec. It has the nodes only if one of the last two needs them. */
struct data_index *data_index_read_for(struct store *store, const struct task *task,
                                       const struct spec *spec);

/* Return the rows of @index. To list all data, see cluster_data.h. */
const struct data_rows *data_index_rows(const struct data_index *index);

/* Free @index, which may be NULL. */
void data_index_free(struct data_index *index);

/* Return the datasets of the task in @slot of @service, which runs @spec. For a global service,
 * @slot is the ID of the task's node. */
struct datasets datasets_of(const struct data_index *index, const struct service *service,
                            const struct spec *spec, int64_t slot);

/* Return the datasets of all slots of @service together, including slots that were removed by
 * scaling down. For a global service, return what a task would have on any node. */
struct datasets datasets_of_service(const struct data_index *index, const struct service *service,
                                    const struct spec *spec);

/* Like datasets_of(), but return only the dataset of the kind DATASET_SLOT, if there is one. */
struct datasets datasets_of_slot(const struct data_index *index, const struct service *service,
                                 const struct spec *spec, int64_t slot);

/* Return the one of @datasets that has this @kind and @name, or NULL. */
const struct dataset *datasets_find(const struct datasets *datasets, enum dataset_kind kind,
                                    const char *name);

/* Return the first of @datasets that @mount refers to, or NULL. @mount must belong to the spec that
 * @datasets was computed from. */
const struct dataset *datasets_find_mounted(const struct datasets *datasets,
                                            const struct mount_spec *mount);

/* Return the node on which a task would look for @copy, or NULL. That is @copy->node, or else
 * @copy->namesake. */
const struct node *dataset_copy_node(const struct dataset_copy *copy);

/* Return the node on which a task would look for the current data of @dataset, or NULL. */
const struct node *dataset_home(const struct dataset *dataset);

/* Return the row of the named volume @name, or NULL. */
const struct volume *data_index_volume(const struct data_index *index, const char *name);

/* Return the row with this slot_data_name(), even if its service is gone, or NULL. */
const struct slot_data *data_index_slot(const struct data_index *index, const char *name);

/* Find the slot that currently has the volume that a user calls @name, and return its row or NULL.
 * @name may be given with or without its generation suffix (slot_data.h). If the
 * suffix is left out for a global service, the volume on the node named @asked is meant. On
 * success, *@ret_name is the volume's full name on its node, which the caller frees. */
const struct slot_data *data_index_slot_volume(const struct data_index *index, const char *name,
                                               const char *asked, char **ret_name);

/* Return the host_path row called @name, or NULL. @name is a result of host_path_clean() or
 * written_file_name(). */
const struct host_path *data_index_path(const struct data_index *index, const char *name);

/* Return true if the normalized host path @path may hold data, whether or not a task writes to it.
 * System paths, devices and sockets do not. */
bool data_index_is_data_path(const struct data_index *index, const char *path);

/* Return the location of the home of @volume. The result's node_name is "" if the volume has no
 * home yet. */
struct dataset_copy data_index_locate_volume(const struct data_index *index,
                                             const struct volume *volume);

/* Return the location of @home, a home of a host path, regardless of which service it belongs to.
 */
struct dataset_copy data_index_locate_home(const struct data_index *index,
                                           const struct path_home *home);

/* Return the location of @copy, which is &@row->current or &@row->previous. */
struct dataset_copy data_index_locate(const struct data_index *index, const struct slot_data *row,
                                      const struct slot_copy *copy);

/* True if @copy was written on @node, and not merely on a node of that name. */
bool slot_copy_is_on(const struct slot_copy *copy, const struct node *node);

/* True if @change would change @data, which is a row of the service that it names. */
bool slot_act_applies_to(const struct change_slot_act *change, const struct slot_data *data);

/* Return what happens to a task of @spec when the node with its slot's volumes is lost. */
enum on_loss slot_volumes_on_loss(const struct spec *spec);

/* Return true if one of @datasets is on a file server. */
bool datasets_have_shared(const struct datasets *datasets);

/* Free the contents of @datasets. */
void datasets_release(struct datasets *datasets);
#define cleanup_datasets __attribute__((cleanup(datasets_release)))

#endif
