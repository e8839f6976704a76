/* SPDX-License-Identifier: Apache-2.0 */
#include "store/deploy/deploy_backup.h"

#include "base/base.h"
#include "base/reason.h"
#include "store/offsite/offsite_items.h"
#include "store/offsite/offsite_path.h"
#include "store/store.h"

bool deploy_backup_concerns(const struct offsite_item *item, const char *stack)
{
    return (item->kind == OFFSITE_VOLUME || item->kind == OFFSITE_FILE) &&
           (str_equal(item->stack, stack) || offsite_item_is_written_by(item, stack));
}

/* The oldest target is usually the main one. */
static const struct offsite_target *choose_target(const struct offsite_target *targets, size_t n)
{
    for (size_t i = 0; i < n; i++)
        if (!targets[i].damaged)
            return &targets[i];
    return n > 0 ? targets : NULL;
}

void deploy_backup_choose(struct store *store, const char *stack, bool only_own,
                          struct deploy_backup *ret)
{
    struct offsite_target *targets;
    struct offsite_item *items;
    size_t targets_n, n;
    store_list(store, TABLE_OFFSITE_TARGET, BY_NONE, 0, &targets, &targets_n);
    offsite_items_list(store, &items, &n);
    const struct offsite_target *target = choose_target(targets, targets_n);
    ret->target = target ? str_copy(target->name) : NULL;
    ret->repository_id = target ? str_copy(target->repository_id) : NULL;
    for (size_t i = 0; i < n; i++) {
        const struct offsite_item *item = &items[i];
        /* Data that is lost must not keep a fix from being deployed. */
        if (item->kind != OFFSITE_VOLUME || item->node_id == 0 || *item->lost_node ||
            !deploy_backup_concerns(item, stack) || str_equal(item->schedule, OFFSITE_OFF) ||
            (only_own && !str_equal(item->stack, stack)) ||
            (target && !offsite_path_is_covered(target, item)))
            continue;
        LIST_ADD(ret->volumes) = (struct saved_volume){
            .name = str_copy(item->item), .dump_service = str_copy(item->dump_service)};
    }
    record_free_list(&offsite_item_type, items, n);
    record_free_list(&offsite_target_type, targets, targets_n);
}

int deploy_backup_complete(struct store *store, int64_t since, struct deploy_backup *backup,
                           struct err *err)
{
    for (size_t i = 0; i < backup->volumes_n; i++) {
        struct saved_volume *volume = &backup->volumes[i];
        cleanup_of(offsite_job) struct offsite_job job = {0};
        offsite_job_find(store, backup->target, OFFSITE_VOLUME, volume->name, &job);
        if (job.good.index <= since)
            return err_set_reason(err, ERR_INVALID, REASON_BACKUP_REQUIRED, volume->name,
                                  "nothing was deployed: the stack has backup-before-deploy, but "
                                  "%.130s has no new backup; deploy again",
                                  volume->name);
        volume->snapshot = steal(&job.good.snapshot);
        volume->time_ms = job.good.started_ms;
        volume->method = job.good.method;
        volume->bytes = job.good.bytes;
        if (volume->method != OFFSITE_DUMP)
            free(steal(&volume->dump_service));
    }
    return 0;
}

char *deploy_backup_find_target(struct store *store, const struct deploy_backup *backup)
{
    struct offsite_target *targets;
    size_t n;
    char *name = NULL;
    store_list(store, TABLE_OFFSITE_TARGET, BY_NONE, 0, &targets, &n);
    for (size_t i = 0; i < n && !name; i++)
        if (str_equal(targets[i].repository_id, backup->repository_id))
            name = steal(&targets[i].name);
    record_free_list(&offsite_target_type, targets, n);
    return name;
}

const struct saved_volume *deploy_backup_find(const struct deploy_backup *backup, const char *name)
{
    for (size_t i = 0; i < backup->volumes_n; i++)
        if (str_equal(backup->volumes[i].name, name))
            return &backup->volumes[i];
    return NULL;
}

static void add_snapshots(void *arg, const void *row)
{
    const struct deploy_backup *backup = &((const struct deploy_record *)row)->backup;
    for (size_t i = 0; i < backup->volumes_n; i++)
        if (*str_or_empty(backup->volumes[i].snapshot))
            short_ids_add(arg, backup->volumes[i].snapshot);
}

void deploy_backup_list_snapshots(struct store *store, struct bytes *ids)
{
    store_each(store, TABLE_DEPLOY_RECORD, add_snapshots, ids);
}
