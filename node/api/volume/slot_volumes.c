/* SPDX-License-Identifier: Apache-2.0 */
#include "node/api/volume/slot_volumes.h"

#include "base/base.h"
#include "cluster/api/api.h"
#include "node/cluster/member/heartbeat.h"
#include "node/common/daemon.h"
#include "store/storage/datasets.h"
#include "store/store.h"

struct slot_volumes {
    char *node;
    bool in_touch;
    struct data_index *data; /* NULL outside a cluster, where there are no services */
    struct pair *services;   /* stack and name */
    size_t services_n;
    struct task *tasks; /* of this node */
    size_t tasks_n;
};

static void add_service(void *arg, const void *row)
{
    struct slot_volumes *volumes = arg;
    const struct service *service = row;
    LIST_ADD(volumes->services) =
        (struct pair){.key = str_copy(service->stack), .value = str_copy(service->name)};
}

struct slot_volumes *slot_volumes_read(struct daemon *d)
{
    struct slot_volumes *volumes = mem_alloc(1, sizeof(*volumes));
    volumes->node = str_copy(d->name);
    /* Outside a cluster nothing can need them. */
    volumes->in_touch = !d->store || d->id == 0 || daemon_is_synced(d);
    if (d->store) {
        volumes->data = data_index_read(d->store);
        store_list(d->store, TABLE_TASK, BY_NODE_ID, d->id, &volumes->tasks, &volumes->tasks_n);
        store_each(d->store, TABLE_SERVICE, add_service, volumes);
    }
    return volumes;
}

void slot_volumes_free(struct slot_volumes *volumes)
{
    if (!volumes)
        return;
    data_index_free(volumes->data);
    record_free_list(&pair_type, volumes->services, volumes->services_n);
    record_free_list(&task_type, volumes->tasks, volumes->tasks_n);
    free(volumes->node);
    free(volumes);
}

static const struct slot_data *row_of_slot(const struct slot_volumes *volumes,
                                           const struct pair *service, int64_t slot)
{
    cleanup_free char *name = slot_data_name(service->key, service->value, slot, volumes->node);
    return data_index_slot(volumes->data, name);
}

/* Without a row, as below feature level 10, any volume of the slot may be the current one. */
static bool is_current(const struct slot_volumes *volumes, const struct pair *service, int64_t slot,
                       const char *name)
{
    const struct slot_data *data = row_of_slot(volumes, service, slot);
    return !data || (!data->unused && str_equal(data->current.node, volumes->node) &&
                     slot_copy_target(data, &data->current, name));
}

/* The service that volume @name belongs to, or NULL. */
static const struct pair *find_service(const struct slot_volumes *volumes, const char *name,
                                       int64_t *ret_slot, bool *ret_current)
{
    const struct pair *found = NULL;
    *ret_current = false;
    for (size_t i = 0; i < volumes->services_n && !*ret_current; i++) {
        const struct pair *service = &volumes->services[i];
        int64_t slot = slot_volume_slot(name, service->key, service->value);
        if (slot < 0)
            continue;
        found = service;
        *ret_slot = slot;
        *ret_current = is_current(volumes, service, slot, name);
    }
    return found;
}

void slot_volumes_describe(const struct slot_volumes *volumes, struct volume_info *info)
{
    int64_t slot = 0;
    if (!slot_volume_is_name(info->name))
        return;
    info->anonymous = true;
    const struct pair *service = find_service(volumes, info->name, &slot, &info->home);
    if (!service)
        return;
    free(info->stack);
    info->stack = str_copy(service->key);
    info->slot = slot_data_name(service->key, service->value, slot, volumes->node);
    LIST_ADD(info->services) = str_printf("%s.%s", service->key, service->value);
}

/* A task here is copying data into it, and has yet to claim it. */
static bool is_arriving(const struct slot_volumes *volumes, const char *name)
{
    const char *suffix = strchr(strrchr(name, '-'), '.');
    int64_t generation = suffix ? strtoll(suffix + 1, NULL, 10) : 0;
    for (size_t i = 0; i < volumes->tasks_n; i++)
        if (volumes->tasks[i].id == generation && volumes->tasks[i].run == 0)
            return true;
    return false;
}

bool slot_volumes_needed(const struct slot_volumes *volumes, const char *name)
{
    int64_t slot;
    bool current;
    if (!slot_volume_is_name(name))
        return false;
    find_service(volumes, name, &slot, &current);
    return current || !volumes->in_touch || is_arriving(volumes, name);
}

bool slot_volumes_await_recovery(const struct slot_volumes *volumes, const char *name)
{
    for (size_t i = 0; i < volumes->services_n; i++) {
        const struct pair *service = &volumes->services[i];
        const int64_t slot = slot_volume_slot(name, service->key, service->value);
        const struct slot_data *data = slot < 0 ? NULL : row_of_slot(volumes, service, slot);
        if (data && data->lost_ms != 0 && !data->unused &&
            str_equal(data->previous.node, volumes->node) &&
            slot_copy_target(data, &data->previous, name))
            return true;
    }
    return false;
}

const char *slot_volumes_why_unique(const struct slot_volumes *volumes, const char *name)
{
    int64_t slot = 0;
    bool current;
    const struct pair *service = find_service(volumes, name, &slot, &current);
    if (!service)
        return "its service was removed";
    const struct slot_data *data = row_of_slot(volumes, service, slot);
    if (!data || data->unused)
        return "its service no longer mounts it";
    if (slot_copy_target(data, &data->previous, name))
        return "its task went on without it";
    const struct node *node = data_index_locate(volumes->data, data, &data->current).node;
    return data->lost_ms == 0 && node && node->status == NODE_UP
               ? NULL
               : "the newer copy is not available";
}
