/* SPDX-License-Identifier: Apache-2.0 */
#include "store/offsite/data_operation.h"

#include "base/base.h"
#include "base/reason.h"
#include "store/level.h"
#include "store/offsite/offsite_images.h"
#include "store/offsite/offsite_path.h"
#include "store/storage/datasets.h"
#include "store/storage/per_replica.h"
#include "store/storage/volume_move.h"
#include "store/storage/volume_users.h"
#include "store/storage/written_file.h"
#include "store/store.h"

char *data_operation_name(enum offsite_kind kind, const char *destination)
{
    return str_printf("%s/%s", offsite_kind_names[kind], str_or_empty(destination));
}

bool data_operation_find_active(struct store *store, enum offsite_kind kind,
                                const char *destination, struct data_operation *ret)
{
    cleanup_free char *name = data_operation_name(kind, destination);
    return store_find(store, TABLE_OFFSITE_RESTORE, name, ret) == 0 &&
           data_operation_is_active(ret);
}

struct operation_words data_operation_words(const struct data_operation *row)
{
    static const struct operation_words restore = {"restore", "restored", REASON_RESTORING,
                                                   REASON_RESTORE_FAILED},
                                        move = {"move", "moved", REASON_VOLUME_MOVING,
                                                REASON_VOLUME_MOVE_FAILED},
                                        conversion = {"conversion", "converted",
                                                      REASON_VOLUME_CONVERTING, REASON_COPY_FAILED};
    return row->origin == ORIGIN_MOVE         ? move
           : row->origin == ORIGIN_CONVERSION ? conversion
                                              : restore;
}

char *data_operation_origin(const struct data_operation *row)
{
    switch (row->origin) {
    case ORIGIN_MOVE:
        return str_copy("the volume that moved here");
    case ORIGIN_ARCHIVE:
        return str_copy("an archive");
    case ORIGIN_SNAPSHOT:
        return str_printf("snapshot %s", row->source);
    case ORIGIN_OLD_DATA:
        return str_printf("the old data in %s", row->source);
    case ORIGIN_CONVERSION:
        return str_copy("the volume itself");
    case ORIGIN_BACKUP:
        break;
    }
    return str_printf("backup %.8s", str_or_empty(row->snapshot));
}

void data_operation_set_error(struct data_operation *row, const struct err *why)
{
    const bool is_backup = row->origin == ORIGIN_BACKUP;
    free(row->error);
    free(row->reason);
    row->error = str_copy(why->msg);
    row->reason = str_copy(
        reason_name(is_backup && !why->reason ? REASON_RESTORE_FAILED : reason_of_err(why)));
    row->code = is_backup ? 0 : -why->code;
}

char *offsite_item_volume(const char *item)
{
    return str_printf("%.*s", (int)strcspn(item, "@"), item);
}

const char *data_operation_node_name(const struct data_operation *row)
{
    const char *at = strchr(str_or_empty(row->destination), '@');
    return at && row->kind == OFFSITE_VOLUME ? at + 1 : NULL;
}

bool offsite_item_is_slot(const char *item)
{
    cleanup_free char *name = offsite_item_volume(str_or_empty(item));
    return slot_volume_is_name(name);
}

static bool is_slot(const struct data_operation *row)
{
    return row->kind == OFFSITE_VOLUME && offsite_item_is_slot(row->destination);
}

static int64_t slot_of(const char *item, const char *stack, const char *service)
{
    cleanup_free char *name = offsite_item_volume(item);
    return slot_volume_slot(name, str_or_empty(stack), str_or_empty(service));
}

bool data_operation_is_mounted(const struct data_operation *row, const char *stack,
                               const char *service, int64_t slot, const struct spec *spec)
{
    if (is_slot(row)) {
        const int64_t own = slot_of(row->destination, stack, service);
        return own == 0 || (own > 0 && (slot == 0 || own == slot));
    }
    cleanup_free char *volume = offsite_item_volume(str_or_empty(row->destination));
    for (size_t i = 0; i < spec->mounts_n; i++) {
        const struct mount_spec *m = &spec->mounts[i];
        if (row->kind == OFFSITE_VOLUME && m->kind == MOUNT_VOLUME && str_equal(m->source, volume))
            return true;
        if (offsite_path_is_mounted(m, volume))
            return true;
        if (row->kind != OFFSITE_FILE || !mount_travels(m))
            continue;
        cleanup_free char *name = written_file_name(stack, m->source);
        if (str_equal(name, row->destination))
            return true;
    }
    return false;
}

/* --- services and their tasks ----------------------------------------------------------------- */

struct users {
    const struct data_operation *row;
    struct service *list;
    size_t list_n;
};

static void add_user(void *arg, const void *row)
{
    struct users *users = arg;
    const struct service *s = row;
    if (!s->removed && data_operation_is_mounted(users->row, s->stack, s->name, 0, &s->spec))
        record_copy(&service_type, s, &LIST_ADD(users->list));
}

static void users_release(struct users *users)
{
    record_free_list(&service_type, users->list, users->list_n);
}
#define cleanup_users __attribute__((cleanup(users_release)))

static struct users users_of(struct store *store, const struct data_operation *row)
{
    struct users users = {.row = row};
    struct service *likely;
    size_t n;
    if (row->kind != OFFSITE_VOLUME || is_slot(row) || offsite_path_is_item(row->destination)) {
        store_each(store, TABLE_SERVICE, add_user, &users);
        return users;
    }
    cleanup_free char *volume = offsite_item_volume(row->destination);
    volume_users_list(store, volume, &likely, &n);
    for (size_t i = 0; i < n; i++)
        add_user(&users, &likely[i]);
    record_free_list(&service_type, likely, n);
    return users;
}

/* It has a task, or gets one without a user or a schedule. */
static bool gets_tasks(const struct service *s)
{
    if (s->removed || s->stopped || (!mode_is_global(s->spec.mode) && s->spec.replicas == 0))
        return false;
    return !mode_is_job(s->spec.mode) || (s->runs == 0 && !*str_or_empty(s->spec.job.schedule));
}

static bool is_on(struct store *store, const struct task *task, const char *node_name)
{
    cleanup_of(node) struct node node = {0};
    return store_find(store, TABLE_NODE, node_name, &node) == 0 && node.id == task->node_id;
}

/* Get the first task of @users that mounts the destination and is to run. */
static bool find_task(struct store *store, const struct users *users, struct task *ret)
{
    const struct data_operation *row = users->row;
    const char *node = data_operation_node_name(row);
    bool found = false;
    for (size_t u = 0; u < users->list_n && !found; u++) {
        const struct service *s = &users->list[u];
        struct task *tasks;
        size_t n;
        store_list(store, TABLE_TASK, BY_SERVICE_ID, s->id, &tasks, &n);
        for (size_t i = 0; i < n && !found; i++) {
            const struct task *t = &tasks[i];
            found = t->desired == DESIRED_RUN && !task_is_terminal(t->state) &&
                    data_operation_is_mounted(row, s->stack, s->name, t->slot, &s->spec) &&
                    (!node || is_on(store, t, node));
            if (found)
                record_copy(&task_type, t, ret);
        }
        record_free_list(&task_type, tasks, n);
    }
    return found;
}

static bool any_gets_tasks(const struct users *users)
{
    for (size_t i = 0; i < users->list_n; i++)
        if (gets_tasks(&users->list[i]) && !mode_is_global(users->list[i].spec.mode))
            return true;
    return false;
}

/* --- places ----------------------------------------------------------------------------------- */

enum {
    EMPTY_SLOT_LEVEL = 12,
};

static int64_t id_of(const struct node *node)
{
    return node ? node->id : 0;
}

/* A service's data has to be on one node. Older nodes apply a claim by its named volumes alone. */
static void follow_siblings(struct store *store, const struct data_index *index,
                            const struct service *service, struct restore_place *ret)
{
    cleanup_datasets struct datasets all = datasets_of(index, service, &service->spec, 1);
    for (size_t i = 0; i < all.list_n && ret->node_id == 0; i++) {
        const struct dataset *data = &all.list[i];
        if (data->volume && !data->is_shared) {
            const struct dataset_copy home = data_index_locate_volume(index, data->volume);
            const struct data_operation other = {.kind = OFFSITE_VOLUME, .destination = data->name};
            cleanup_users struct users users = users_of(store, &other);
            ret->node_id = id_of(dataset_copy_node(&home));
            ret->anywhere &= ret->node_id == 0 && !any_gets_tasks(&users);
        }
    }
    if (store_level(store) < HOME_IDENTITY_LEVEL || mode_is_global(service->spec.mode))
        return;
    for (size_t i = 0; i < all.list_n && ret->node_id == 0; i++) {
        if (all.list[i].on_drain == ON_DRAIN_WAIT)
            ret->node_id = id_of(dataset_home(&all.list[i]));
        ret->anywhere &= ret->node_id == 0;
    }
}

static void place_volume(struct store *store, const struct data_operation *row,
                         struct restore_place *ret)
{
    cleanup_of(volume) struct volume volume = {0};
    cleanup_of(node) struct node node = {0};
    ret->storage = offsite_item_volume(row->destination);
    if (!offsite_path_is_item(ret->storage) &&
        store_find(store, TABLE_VOLUME, ret->storage, &volume) < 0)
        return;
    if (data_operation_node_name(row)) {
        store_find(store, TABLE_NODE, data_operation_node_name(row), &node);
        ret->node_id = node.id;
        return;
    }
    ret->node_id = volume.home_node_id;
    if (volume.home_node_id != 0 || *str_or_empty(volume.home_name))
        return;
    cleanup_users struct users users = users_of(store, row);
    if (any_gets_tasks(&users))
        return;
    ret->anywhere = true;
    struct data_index *index = data_index_read(store);
    for (size_t i = 0; i < users.list_n; i++)
        follow_siblings(store, index, &users.list[i], ret);
    data_index_free(index);
}

static const struct slot_data *find_slot(const struct slot_data *rows, size_t n, const char *item)
{
    const char *node = strchr(item, '@');
    for (size_t i = 0; i < n; i++)
        if (slot_of(item, rows[i].stack, rows[i].service) == rows[i].slot &&
            (!node || str_equal(rows[i].current.node, node + 1)))
            return &rows[i];
    return NULL;
}

const struct slot_data *offsite_item_slot(const struct data_index *index, const char *item)
{
    const struct data_rows *rows = data_index_rows(index);
    return find_slot(rows->slots, rows->slots_n, item);
}

int data_operation_find_slot(struct store *store, const char *item, struct slot_data *ret)
{
    struct slot_data *rows;
    size_t n;
    store_list(store, TABLE_SLOT_DATA, BY_NONE, 0, &rows, &n);
    const struct slot_data *found = find_slot(rows, n, item);
    const int rv = found ? 0 : ERR_NOTFOUND;
    if (found)
        record_copy(&slot_data_type, found, ret);
    record_free_list(&slot_data_type, rows, n);
    return rv;
}

/* Data that is worth keeping decides. Otherwise the restore goes where the task is. */
static void place_slot(struct store *store, const struct data_operation *row,
                       struct restore_place *ret)
{
    cleanup_of(task) struct task task = {0};
    cleanup_users struct users users = users_of(store, row);
    struct data_index *index = data_index_read(store);
    const struct slot_data *data = offsite_item_slot(index, row->destination);
    const struct dataset_copy copy =
        data ? data_index_locate(index, data, &data->current) : (struct dataset_copy){0};
    /* No task would look for data in a copy that is recorded as empty. */
    const bool is_empty =
        data && data->current.targets_n == 0 && store_level(store) >= EMPTY_SLOT_LEVEL;
    const struct node *node = is_empty ? NULL : dataset_copy_node(&copy);
    if ((row->fresh || !node) && find_task(store, &users, &task)) {
        ret->node_id = task.node_id;
        ret->generation = task.volume_generation;
    } else if (data && node) {
        ret->node_id = node->id;
        ret->generation = data->current.generation;
    }
    data_index_free(index);
    cleanup_free char *name = offsite_item_volume(row->destination);
    ret->storage =
        ret->generation ? str_printf("%s.%" PRId64, name, ret->generation) : steal(&name);
}

static void place_anywhere(struct store *store, const struct data_operation *row,
                           struct restore_place *ret)
{
    cleanup_of(node) struct node node = {0};
    if (store_get(store, TABLE_NODE, row->node_id, &node) == 0 && node.status == NODE_UP)
        ret->node_id = node.id;
    ret->anywhere = ret->node_id == 0;
}

static void place_file(struct store *store, const struct data_operation *row,
                       struct restore_place *ret)
{
    cleanup_users struct users users = users_of(store, row);
    cleanup_of(task) struct task task = {0};
    if (find_task(store, &users, &task))
        ret->node_id = task.node_id;
    else if (!any_gets_tasks(&users))
        place_anywhere(store, row, ret);
}

void data_operation_place(struct store *store, const struct data_operation *row,
                          struct restore_place *ret)
{
    *ret = (struct restore_place){0};
    if (row->origin == ORIGIN_MOVE)
        *ret = (struct restore_place){.node_id = row->node_id, .storage = str_copy(row->storage)};
    else if (is_slot(row))
        place_slot(store, row, ret);
    else if (row->kind == OFFSITE_VOLUME)
        place_volume(store, row, ret);
    else if (row->kind == OFFSITE_FILE)
        place_file(store, row, ret);
    else if (row->kind == OFFSITE_IMAGE)
        place_anywhere(store, row, ret);
}

/* --- what it is doing ------------------------------------------------------------------------- */

static bool slot_gets_task(struct store *store, const struct data_operation *row)
{
    cleanup_users struct users users = users_of(store, row);
    for (size_t i = 0; i < users.list_n; i++) {
        const struct service *s = &users.list[i];
        if (gets_tasks(s) && slot_of(row->destination, s->stack, s->name) <= s->spec.replicas)
            return true;
    }
    return false;
}

/* The node with the slot's data takes the restore on, with or without a task. */
static bool slot_needs_task(struct store *store, const struct data_operation *row)
{
    cleanup_of(restore_place) struct restore_place place = {0};
    cleanup_of(node) struct node node = {0};
    place_slot(store, row, &place);
    return (store_get(store, TABLE_NODE, place.node_id, &node) < 0 || node.status != NODE_UP) &&
           !slot_gets_task(store, row);
}

static bool lacks_named_node(struct store *store, const struct data_operation *row)
{
    cleanup_of(node) struct node node = {0};
    const char *name = data_operation_node_name(row);
    return name && store_find(store, TABLE_NODE, name, &node) < 0;
}

bool data_operation_waits_for_user(struct store *store, const struct data_operation *row)
{
    cleanup_of(service) struct service loader = {0};
    if (row->phase == RESTORE_LOADING)
        return store_find(store, TABLE_SERVICE, str_or_empty(row->service), &loader) < 0 ||
               !gets_tasks(&loader);
    return row->diverged ||
           (row->phase == RESTORE_FETCHING && row->node_id == 0 &&
            (lacks_named_node(store, row) || (is_slot(row) && slot_needs_task(store, row))));
}

bool data_operation_awaits_backup(struct store *store, const struct data_operation *row)
{
    struct offsite_target *targets;
    size_t n;
    bool runs = false;
    store_list(store, TABLE_OFFSITE_TARGET, BY_NONE, 0, &targets, &n);
    for (size_t i = 0; i < n && !runs; i++) {
        cleanup_of(offsite_job) struct offsite_job job = {0};
        runs = offsite_job_find(store, targets[i].name, row->kind, row->destination, &job) == 0 &&
               job.running.index != 0 && job.running.node_id == row->node_id;
    }
    record_free_list(&offsite_target_type, targets, n);
    return runs;
}

/* No node has taken @row on. A slot's volume is restored where its data is. */
static char *describe_unclaimed(struct store *store, const struct data_operation *row)
{
    cleanup_of(restore_place) struct restore_place place = {0};
    cleanup_of(node) struct node node = {0};
    if (is_slot(row))
        place_slot(store, row, &place);
    if (store_get(store, TABLE_NODE, place.node_id, &node) < 0 || node.status == NODE_UP)
        return str_copy("waiting for a node");
    return str_printf("waiting for node %s, which is down; if it is lost, run 'wherry node rm %s'",
                      node.name, node.name);
}

static char *describe_copying(struct store *store, const struct data_operation *row, const char *to)
{
    if (row->phase == RESTORE_EXCHANGING)
        return str_printf("stopping its tasks, and copying the last changes to %s", to);
    if (row->percent < 100)
        return str_printf("copying to %s, %" PRId64 "%%", to, row->percent);
    cleanup_free char *work = volume_move_awaited_work(store, row->destination);
    return work ? str_printf("waiting for %s to finish", work) : str_printf("copied to %s", to);
}

char *data_operation_status(struct store *store, const struct data_operation *row)
{
    cleanup_of(node) struct node node = {0};
    if (!data_operation_is_active(row))
        return str_copy(row->phase == RESTORE_DONE ? "done" : "failed");
    if (row->diverged && store_get(store, TABLE_NODE, row->node_id, &node) == 0)
        return str_printf("waiting for your choice: the files on %s and the backup both have "
                          "changes that the other lacks",
                          node.name);
    if (row->phase == RESTORE_HELD && row->origin != ORIGIN_CONVERSION)
        return str_copy("not started yet");
    if (lacks_named_node(store, row))
        return str_printf("waiting for node %s to join", data_operation_node_name(row));
    if (data_operation_waits_for_user(store, row))
        return str_printf("waiting for %s to be started",
                          row->phase == RESTORE_LOADING ? row->service : "its service");
    if (store_get(store, TABLE_NODE, row->node_id, &node) < 0)
        return describe_unclaimed(store, row);
    if (node.status != NODE_UP)
        return str_printf("waiting for node %s, which is down", node.name);
    if (row->origin == ORIGIN_MOVE)
        return describe_copying(store, row, node.name);
    if (row->origin == ORIGIN_CONVERSION)
        return row->note ? str_copy(row->note) : describe_copying(store, row, row->source);
    if (data_operation_awaits_rollback(row) && row->percent == 100)
        return str_copy("downloaded, and waiting for the stack's other volumes");
    if ((row->phase == RESTORE_EXCHANGING || row->percent == 100) &&
        data_operation_awaits_backup(store, row))
        return str_copy("waiting for a backup of it to end");
    if (row->undoing)
        return str_copy("putting the old files back");
    if (row->phase == RESTORE_EXCHANGING)
        return str_copy("replacing the files");
    if (row->origin != ORIGIN_BACKUP)
        return str_copy("preparing the files");
    return str_printf("%s, %" PRId64 "%%",
                      row->phase == RESTORE_LOADING ? "loading the dump" : "downloading",
                      row->percent);
}

/* --- which tasks wait ------------------------------------------------------------------------- */

struct names {
    char **list;
    size_t list_n;
};

struct wait {
    struct data_operation row;
    int64_t node_id;       /* of a global service's volume; -1: that node is gone; 0: any */
    struct names services; /* that need the image */
    /* Of the service that will load a dump. The stack may also be that of a rollback. */
    char *stack;
    struct names networks;
};

struct restore_waits {
    struct wait *list;
    size_t list_n;
    struct names exempt; /* the services that load dumps, and what they depend on */
};

static bool names_have(const struct names *names, const char *name)
{
    for (size_t i = 0; i < names->list_n; i++)
        if (str_equal(names->list[i], name))
            return true;
    return false;
}

static void names_release(struct names *names)
{
    for (size_t i = 0; i < names->list_n; i++)
        free(names->list[i]);
    free(names->list);
}

static void exempt(struct store *store, struct names *names, const char *stack, const char *name)
{
    cleanup_of(service) struct service service = {0};
    cleanup_free char *title = str_printf("%s.%s", stack, str_or_empty(name));
    if (names_have(names, title) || store_find(store, TABLE_SERVICE, title, &service) < 0)
        return;
    const struct spec *spec = &service.spec;
    LIST_ADD(names->list) = steal(&title);
    for (size_t i = 0; i < spec->depends_on_n; i++)
        exempt(store, names, stack, spec->depends_on[i].service);
    exempt(store, names, spec_network_stack(spec, stack), spec_beside(spec));
}

static void read_loader(struct store *store, struct restore_waits *waits, struct wait *wait)
{
    cleanup_of(service) struct service loader = {0};
    if (store_find(store, TABLE_SERVICE, str_or_empty(wait->row.service), &loader) < 0)
        return;
    exempt(store, &waits->exempt, loader.stack, loader.name);
    if (loader.removed || loader.stopped || data_operation_waits_for_user(store, &wait->row))
        return;
    free(wait->stack);
    wait->stack = str_copy(loader.stack);
    for (size_t i = 0; i < loader.spec.networks_n; i++)
        LIST_ADD(wait->networks.list) = attachment_network(loader.stack, &loader.spec.networks[i]);
}

static void read_images(struct store *store, struct restore_waits *waits)
{
    struct offsite_image *images;
    size_t n;
    offsite_images_list(store, NULL, &images, &n);
    for (struct wait *w = waits->list; w && w < waits->list + waits->list_n; w++)
        for (size_t i = 0; i < n && w->row.kind == OFFSITE_IMAGE; i++)
            if (str_equal(images[i].item, w->row.destination)) {
                w->services = (struct names){steal(&images[i].services), images[i].services_n};
                images[i].services_n = 0;
            }
    record_free_list(&offsite_image_type, images, n);
}

static int64_t node_of(struct store *store, const struct data_operation *row)
{
    cleanup_of(node) struct node node = {0};
    const char *name = data_operation_node_name(row);
    if (!name)
        return 0;
    return store_find(store, TABLE_NODE, name, &node) == 0 ? node.id : -1;
}

static void add_row(void *arg, const void *row)
{
    struct restore_waits *waits = arg;
    if (!data_operation_data_is_incomplete(row))
        return;
    struct wait *wait = &LIST_ADD(waits->list);
    *wait = (struct wait){0};
    record_copy(&data_operation_type, row, &wait->row);
    if (wait->row.rollback.is_applied)
        wait->stack = str_copy(wait->row.stack);
}

struct restore_waits *restore_waits_read(struct store *store)
{
    struct restore_waits waits = {0};
    bool has_images = false;
    store_each(store, TABLE_OFFSITE_RESTORE, add_row, &waits);
    if (waits.list_n == 0)
        return NULL;
    for (size_t i = 0; i < waits.list_n; i++) {
        has_images |= waits.list[i].row.kind == OFFSITE_IMAGE;
        waits.list[i].node_id = node_of(store, &waits.list[i].row);
        read_loader(store, &waits, &waits.list[i]);
    }
    if (has_images)
        read_images(store, &waits);
    return mem_copy(&waits, sizeof(waits));
}

void restore_waits_free(struct restore_waits *waits)
{
    if (!waits)
        return;
    for (size_t i = 0; i < waits->list_n; i++) {
        record_release(&data_operation_type, &waits->list[i].row);
        names_release(&waits->list[i].services);
        names_release(&waits->list[i].networks);
        free(waits->list[i].stack);
    }
    names_release(&waits->exempt);
    free(waits->list);
    free(waits);
}

static bool mounts(const struct wait *wait, const struct task *task, const struct spec *spec)
{
    const struct data_operation *row = &wait->row;
    return (wait->node_id == 0 || wait->node_id == task->node_id) &&
           (data_operation_is_mounted(row, task->stack, task->service, task->slot, spec) ||
            (per_replica_is_borrowed(spec) &&
             data_operation_is_mounted(row, task->stack, spec->network_of, task->slot, spec)));
}

/* Other stacks that use the image of a restored stack have it already. */
static bool needs_image(const struct wait *wait, const char *title, const struct task *task)
{
    return names_have(&wait->services, title) &&
           (!*str_or_empty(wait->row.stack) || str_equal(wait->row.stack, task->stack));
}

static bool may_reach_loader(const struct wait *wait, const struct task *task,
                             const struct spec *spec)
{
    if (!wait->stack || spec_is_standalone(spec))
        return false;
    bool reaches = str_equal(wait->stack, task->stack);
    for (size_t i = 0; i < spec->networks_n && !reaches; i++) {
        cleanup_free char *network = attachment_network(task->stack, &spec->networks[i]);
        reaches = names_have(&wait->networks, network);
    }
    return reaches;
}

const struct data_operation *restore_waits_find(const struct restore_waits *waits, int64_t id,
                                                const struct task *task, const struct spec *spec,
                                                enum restore_stage stage)
{
    const struct data_operation *found = NULL;
    if (!waits)
        return NULL;
    cleanup_free char *title =
        str_printf("%s.%s", str_or_empty(task->stack), str_or_empty(task->service));
    const bool is_exempt = names_have(&waits->exempt, title);
    for (const struct wait *w = waits->list; w && w < waits->list + waits->list_n; w++) {
        if ((id != 0 && w->row.id != id) || (is_exempt && w->row.phase == RESTORE_LOADING))
            continue;
        if (task->move_group != 0 && task->move_group == w->row.group) /* see live_move_gate.h */
            continue;
        if (mounts(w, task, spec) || (stage == RESTORE_BEFORE_FETCH && needs_image(w, title, task)))
            return &w->row;
        const bool holds_others =
            stage == RESTORE_BEFORE_START ||
            (stage == RESTORE_WHILE_RUNNING && w->row.phase > RESTORE_FETCHING);
        if (!found && holds_others && !is_exempt && may_reach_loader(w, task, spec))
            found = &w->row;
    }
    return found;
}

bool restore_waits_is_loader(const struct restore_waits *waits, const struct task *task,
                             const struct spec *spec)
{
    for (size_t i = 0; waits && i < waits->list_n; i++)
        if (*str_or_empty(waits->list[i].row.service) && mounts(&waits->list[i], task, spec))
            return true;
    return false;
}
