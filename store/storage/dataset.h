/* SPDX-License-Identifier: Apache-2.0 */
/*
 * dataset - find out what data a task has, and on which nodes.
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
#ifndef WHERRY_STORE_STORAGE_DATASET_H
#define WHERRY_STORE_STORAGE_DATASET_H

#include "store/storage/host_path.h"
#include "store/storage/slot_data.h"

struct store;

enum dataset_kind {
    DATASET_VOLUME,
    DATASET_SLOT, /* all anonymous and per-replica volumes of one slot */
    DATASET_HOST_PATH,
    DATASET_FILE,
};

/* What happens to a task when the node with its data is drained. A later one outweighs the others.
 */
enum on_drain {
    ON_DRAIN_MOVE,   /* the data ties it to no node */
    ON_DRAIN_COPY,   /* the data is copied to its new node */
    ON_DRAIN_SWITCH, /* it goes to the second copy */
    ON_DRAIN_WAIT,
} WORDS(on_drain);

/* The same when that node is lost, once the service's failover time is over. */
enum on_loss {
    ON_LOSS_MOVE,
    ON_LOSS_PROMOTE,     /* it goes to the second copy */
    ON_LOSS_START_EMPTY, /* it starts elsewhere without the data */
    ON_LOSS_WAIT,
};

struct dataset_copy {
    const struct node *node; /* NULL if it is no longer in the cluster */
    /* If @node is NULL, the node that has since joined under the same name, if any. That is a new
     * machine, or the old one after a restore of the cluster. Only its disk can tell, so a task is
     * placed there, and the node holds it back until the data is there (storage_mark.h). Then it
     * becomes @node. */
    const struct node *namesake;
    const char *node_name;
    bool is_current;   /* false: it is behind, or a task has gone on without it */
    bool is_unwritten; /* a task was placed at this host path, but no data has been seen there */
};

/* It borrows from its index. */
struct dataset {
    enum dataset_kind kind;
    char *name; /* "shop_data", "shop.db.1", "/srv/photos" or "shop:./conf.json" */
    enum on_drain on_drain;
    enum on_loss on_loss;
    struct dataset_copy *copies; /* the one in use comes first; none until a task has been placed */
    size_t copies_n;
    bool is_shared;    /* it is on a file server, so it outlasts any node */
    bool is_read_only; /* it is a named volume, and no mount of the task can write to it */
    const struct mount_spec *mount; /* the first one of a named volume or a file */
    /* Its row, by its kind; NULL while it has none. */
    const struct volume *volume;
    const struct slot_data *slot;
    const struct host_path *path;
};

struct datasets {
    struct dataset *list;
    size_t list_n;
    enum on_drain on_drain; /* of all together */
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

/* Return the rows of @index, for those who list data whether or not a task has it. */
const struct data_rows *data_index_rows(const struct data_index *index);

/* Free @index, which may be NULL. */
void data_index_free(struct data_index *index);

/* Return the data of a task of @service that runs @spec in @slot, which for a global service is the
 * ID of its node. */
struct datasets datasets_of(const struct data_index *index, const struct service *service,
                            const struct spec *spec, int64_t slot);

/* Return the data of all slots of @service together, also of those that it has scaled away. For a
 * global service, that is whatever a task would have on any node. */
struct datasets datasets_of_service(const struct data_index *index, const struct service *service,
                                    const struct spec *spec);

/* Return only the DATASET_SLOT of datasets_of(), if there is one. */
struct datasets datasets_of_slot(const struct data_index *index, const struct service *service,
                                 const struct spec *spec, int64_t slot);

/* Return the one of @datasets that has this @kind and @name, or NULL. */
const struct dataset *datasets_find(const struct datasets *datasets, enum dataset_kind kind,
                                    const char *name);

/* Return the first of @datasets that @mount leads to, or NULL. @mount is one of the spec that they
 * were found for. */
const struct dataset *datasets_find_mounted(const struct datasets *datasets,
                                            const struct mount_spec *mount);

/* Return the node on which a task would look for @copy, or NULL. It may be a namesake. */
const struct node *dataset_copy_node(const struct dataset_copy *copy);

/* Return the node on which a task would look for the current data of @dataset, or NULL. */
const struct node *dataset_home(const struct dataset *dataset);

/* Return the row of the named volume @name, or NULL. */
const struct volume *data_index_volume(const struct data_index *index, const char *name);

/* Return the row with this slot_data_name(), even if its service is gone, or NULL. */
const struct slot_data *data_index_slot(const struct data_index *index, const char *name);

/* Return the row of the slot whose current volume a user means by @name, or NULL. @name may have
 * the current generation or none. Without one, a volume of a global service means that of the node
 * @asked. On success, *@ret_name is the volume's name on its node, which the caller frees. */
const struct slot_data *data_index_slot_volume(const struct data_index *index, const char *name,
                                               const char *asked, char **ret_name);

/* Return the row of the clean host path or written_file_name() @name, or NULL. */
const struct host_path *data_index_path(const struct data_index *index, const char *name);

/* True if the clean host path @path may hold data, whether or not a task writes to it. */
bool data_index_is_data_path(const struct data_index *index, const char *path);

/* Return where the home of @volume is. Its node_name is "" while it has none. */
struct dataset_copy data_index_locate_volume(const struct data_index *index,
                                             const struct volume *volume);

/* Return where @home is, whichever service it belongs to. */
struct dataset_copy data_index_locate_home(const struct data_index *index,
                                           const struct path_home *home);

/* Return where @copy is, which is the current or the previous one of @row. */
struct dataset_copy data_index_locate(const struct data_index *index, const struct slot_data *row,
                                      const struct slot_copy *copy);

/* True if @copy was written on @node, and not merely on a node of that name. */
bool slot_copy_is_on(const struct slot_copy *copy, const struct node *node);

/* True if @change would change @data, which is a row of the service that it names. */
bool slot_act_applies_to(const struct change_slot_act *change, const struct slot_data *data);

/* Return what the loss of their node means for the slot volumes of @spec. */
enum on_loss slot_volumes_on_loss(const struct spec *spec);

/* Free what @datasets has. */
void datasets_release(struct datasets *datasets);
#define cleanup_datasets __attribute__((cleanup(datasets_release)))

#endif
