/* SPDX-License-Identifier: Apache-2.0 */
#include "node/monitor/status/diagnose_lost.h"

#include "base/base.h"
#include "base/reason.h"
#include "node/monitor/status/diagnose.h"
#include "node/monitor/status/diagnose_offsite.h"
#include "store/offsite/data_operation.h"
#include "store/offsite/offsite_items.h"
#include "store/replication/replication.h"
#include "store/storage/datasets.h"
#include "store/store.h"

enum {
    NAMED_MAX = 3, /* commands in one finding */
};

struct backups {
    struct store *store;
    struct data_index *index;
    int64_t now_ms;
    struct offsite_target *targets;
    size_t targets_n;
    struct offsite_item *items;
    size_t items_n;
};

static bool may_lack_data(const struct health_finding *f)
{
    const int reason = reason_parse(f->reason);
    return str_equal(f->kind, "service") &&
           (reason == REASON_VOLUME_UNAVAILABLE || reason == REASON_UNSCHEDULABLE ||
            reason == REASON_STARTED_WITHOUT_DATA || reason == REASON_STORAGE_MISSING);
}

/* The copy of @data that @item saves, or NULL. */
static const struct dataset_copy *find_copy(const struct dataset *data,
                                            const struct offsite_item *item)
{
    if (data->copies_n == 0 ||
        item->kind != (data->kind == DATASET_FILE ? OFFSITE_FILE : OFFSITE_VOLUME))
        return NULL;
    if (data->kind == DATASET_SLOT)
        return slot_copy_target(data->slot, &data->slot->current, item->storage) ? data->copies
                                                                                 : NULL;
    const char *name = data->kind == DATASET_HOST_PATH ? item->storage : item->item;
    for (size_t i = 0; i < data->copies_n && str_equal(name, data->name); i++) {
        const struct node *node = dataset_copy_node(&data->copies[i]);
        if ((node ? node->id : 0) == item->node_id)
            return &data->copies[i];
    }
    return NULL;
}

static bool is_node_lost(const struct dataset_copy *copy)
{
    const struct node *node = dataset_copy_node(copy);
    return !node || node->status != NODE_UP;
}

/* A slot volume is restored where its task is now, and a host path only on a node of its name. A
 * volume with two copies, or one of a global service, cannot be restored onto another node. */
static bool can_restore(const struct dataset *data, const struct dataset_copy *copy,
                        const struct offsite_item *item, int reason)
{
    const bool has_started = reason == REASON_STARTED_WITHOUT_DATA;
    const bool is_missed = !has_started && (copy->namesake || is_node_lost(copy));
    switch (data->kind) {
    case DATASET_VOLUME:
        return is_missed && !volume_is_replicated(data->volume);
    case DATASET_SLOT:
        return data->slot->slot != 0 &&
               (copy->namesake ||
                ((has_started || reason == REASON_VOLUME_UNAVAILABLE) && *item->lost_node));
    case DATASET_HOST_PATH:
        return is_missed && !is_node_lost(copy);
    case DATASET_FILE:
        break;
    }
    return is_missed;
}

/* 0: there is none. */
static int64_t last_backup_ms(const struct backups *b, const struct offsite_item *item)
{
    int64_t last_ms = 0;
    for (size_t i = 0; i < b->targets_n; i++) {
        cleanup_of(offsite_job) struct offsite_job job = {0};
        offsite_job_find(b->store, b->targets[i].name, item->kind, item->item, &job);
        if (*str_or_empty(job.good.snapshot) && job.good.started_ms > last_ms)
            last_ms = job.good.started_ms;
    }
    return last_ms;
}

static void put_command(const struct offsite_item *item, const struct dataset_copy *copy,
                        int64_t age_ms, struct health_finding *f, struct buf *out)
{
    cleanup_free char *age = diagnose_offsite_age(age_ms);
    buf_printf(out, "%s%s was backed up %s ago: ", out->len > 0 ? "; " : "", item->item, age);
    if (item->kind == OFFSITE_FILE) {
        buf_printf(out, "download it with 'wherry backup get %s', and deploy it", item->item);
        return;
    }
    const bool needs_node = !offsite_item_is_slot(item->item) && is_node_lost(copy);
    buf_printf(out, "restore it with 'wherry volume restore %s --at latest%s'", item->item,
               needs_node ? " --node NODE" : "");
    diagnose_offer(
        f, ACTION_RESTORE,
        (struct action_names){.volume = item->item, .node = needs_node ? copy->node_name : NULL});
}

static void advise(const struct backups *b, struct health_finding *f)
{
    cleanup_of(service) struct service s = {0};
    cleanup_buf struct buf advice = BUF_INIT;
    size_t n = 0;
    if (store_find(b->store, TABLE_SERVICE, f->about, &s) < 0)
        return;
    buf_puts(&advice, str_or_empty(f->advice));
    cleanup_datasets struct datasets all = datasets_of_service(b->index, &s, &s.spec);
    for (size_t i = 0; i < all.list_n; i++)
        for (size_t k = 0; k < b->items_n; k++) {
            const struct offsite_item *item = &b->items[k];
            const struct dataset_copy *copy = find_copy(&all.list[i], item);
            if (!copy || !can_restore(&all.list[i], copy, item, reason_parse(f->reason)))
                continue;
            const int64_t at_ms = last_backup_ms(b, item);
            if (at_ms != 0 && n++ < NAMED_MAX)
                put_command(item, copy, b->now_ms - at_ms, f, &advice);
        }
    if (n > NAMED_MAX)
        buf_printf(&advice, "; 'wherry backup ls' shows %zu more", n - NAMED_MAX);
    if (n == 0)
        return;
    free(f->advice);
    f->advice = buf_take(&advice);
}

void diagnose_lost(struct store *store, int64_t now_ms, struct health_reply *findings)
{
    struct backups b = {.store = store, .now_ms = now_ms};
    for (size_t i = 0; i < findings->findings_n; i++) {
        if (!may_lack_data(&findings->findings[i]) || store_count(store, TABLE_OFFSITE_TARGET) == 0)
            continue;
        if (b.targets_n == 0) {
            store_list(store, TABLE_OFFSITE_TARGET, BY_NONE, 0, &b.targets, &b.targets_n);
            offsite_items_list(store, &b.items, &b.items_n);
            b.index = data_index_read(store);
        }
        advise(&b, &findings->findings[i]);
    }
    data_index_free(b.index);
    record_free_list(&offsite_item_type, b.items, b.items_n);
    record_free_list(&offsite_target_type, b.targets, b.targets_n);
}
