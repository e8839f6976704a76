/* SPDX-License-Identifier: Apache-2.0 */
#include "node/plan/backup_plan.h"

#include "base/base.h"
#include "base/list.h"
#include "node/plan/foresee.h"
#include "store/deploy/deploy_backup.h"
#include "store/level.h"
#include "store/offsite/dump_loader.h"
#include "store/offsite/offsite_advice.h"
#include "store/offsite/offsite_gaps.h"
#include "store/offsite/offsite_path.h"
#include "store/replication/replication.h"
#include "store/storage/storage.h"

struct planning {
    struct store *store; /* with the deploy applied */
    const struct change_stack_deploy *deploy;
    const struct plan_facts *facts;
    struct offsite_target *targets;
    size_t targets_n;
    struct offsite_item *items;
    size_t items_n;
    struct plan_reply *reply;
};

__attribute__((format(printf, 4, 5))) static void add(struct planning *p, const char *action,
                                                      const char *object, const char *fmt, ...)
{
    struct buf detail = BUF_INIT;
    va_list args;
    va_start(args, fmt);
    buf_vprintf(&detail, fmt, args);
    va_end(args);
    LIST_ADD(p->reply->items) = (struct plan_item){.action = str_copy(action),
                                                   .object = str_copy(object),
                                                   .node = str_copy(""),
                                                   .detail = buf_take(&detail)};
}

/* A volume that has no node yet may go to any. A directory elsewhere may be on another disk. */
static bool has_reflinks(const struct planning *p, const struct offsite_item *item)
{
    cleanup_of(volume) struct volume volume = {0};
    store_find(p->store, TABLE_VOLUME, item->storage, &volume);
    if (offsite_path_is_item(item->storage) || volume_is_replicated(&volume) ||
        *str_or_empty(volume.folder) || pair_get(volume.options, volume.options_n, "type"))
        return false;
    const struct survey_reply *home = plan_facts_of(p->facts, item->node_id);
    if (item->node_id != 0)
        return home && home->reflinks;
    for (size_t i = 0; i < p->facts->nodes_n; i++)
        if (!p->facts->nodes[i].survey.reflinks)
            return false;
    return p->facts->nodes_n > 0;
}

static void put_schedules(const struct planning *p, const struct offsite_item *item,
                          struct buf *out)
{
    for (size_t i = 0; i < p->targets_n; i++) {
        const char *schedule = *item->schedule ? item->schedule : p->targets[i].settings.schedule;
        if (offsite_path_is_covered(&p->targets[i], item))
            buf_printf(out, "%s%s to %s", out->len > 0 ? ", " : "",
                       str_equal(schedule, OFFSITE_OFF) ? "on request" : schedule,
                       p->targets[i].name);
    }
}

/* A node of 0.11.0 takes a snapshot only with reflinks. */
static enum offsite_method put_method(const struct planning *p, const struct offsite_item *item,
                                      struct buf *out)
{
    const bool has_key = *item->dump_service || item->stop;
    if ((item->kind == OFFSITE_VOLUME && has_reflinks(p, item)) ||
        (!has_key && store_level(p->store) >= OFFSITE_MOMENT_LEVEL)) {
        buf_puts(out, "; from a snapshot");
        return OFFSITE_SNAPSHOT;
    }
    if (*item->dump_service)
        buf_printf(out, "; with the dump of %s", item->dump_service);
    else
        buf_puts(out, item->stop ? "; its services stop meanwhile" : "; from live files");
    return *item->dump_service ? OFFSITE_DUMP : item->stop ? OFFSITE_STOP : OFFSITE_LIVE;
}

static void plan_storage(struct planning *p, const struct offsite_item *item)
{
    cleanup_buf struct buf detail = BUF_INIT;
    if (str_equal(item->schedule, OFFSITE_OFF)) {
        add(p, PLAN_BACKUP, item->item, "not backed up: it has 'backup: false'");
        return;
    }
    put_schedules(p, item, &detail);
    const enum offsite_method method = put_method(p, item, &detail);
    add(p, PLAN_BACKUP, item->item, "%s", detail.data);
    if (method == OFFSITE_SNAPSHOT && str_equal(item->database, "redis"))
        add(p, PLAN_BACKUP_RISK, item->item,
            "%s has a redis database, which saves up to an hour late, so its backup can lack that "
            "hour; add '--appendonly yes' to its command, or set x-wherry: {backup: false} for a "
            "cache",
            item->item);
    if (method != OFFSITE_LIVE || !*item->database)
        return;
    cleanup_free char *advice = offsite_advice(p->store, item);
    add(p, PLAN_BACKUP_RISK, item->item,
        "%s has a %s database, and a backup of its live files may not restore; %s", item->item,
        item->database, advice);
}

static void plan_gaps(struct planning *p)
{
    struct offsite_gap *gaps;
    size_t n;
    offsite_gaps_list(p->store, p->deploy->name, &gaps, &n);
    for (size_t i = 0; i < n; i++)
        add(p, PLAN_BACKUP, gaps[i].user, "not backed up: %s", gaps[i].what);
    record_free_list(&offsite_gap_type, gaps, n);
}

/* Anonymous volumes become items only once a task has them. */
static bool may_get_slot_volume(const struct planning *p, const struct spec *spec)
{
    const struct surveyed_image *image = plan_facts_image(p->facts, spec, 0);
    for (size_t i = 0; i < spec->mounts_n; i++)
        if (storage_of_mount(&spec->mounts[i], NULL) == STORAGE_SLOT)
            return true;
    return spec->stateful.volumes_n > 0 || (image && image->volumes_n > 0);
}

static void plan_dump(struct planning *p, const struct deploy_service *service)
{
    const struct backup_spec *backup = &service->spec.backup;
    cleanup_free char *name = str_printf("%s.%s", p->deploy->name, service->name);
    cleanup_of(dump_loader) struct dump_loader loader = {0};
    bool is_saved = may_get_slot_volume(p, &service->spec);
    if (backup->dump_n == 0)
        return;
    for (size_t i = 0; i < service->spec.mounts_n; i++) {
        cleanup_free char *path =
            offsite_path_of_mount(p->store, &service->spec, &service->spec.mounts[i]);
        is_saved |= path != NULL;
    }
    for (size_t i = 0; i < p->items_n; i++)
        is_saved |= str_equal(p->items[i].dump_service, name);
    if (!is_saved)
        add(p, PLAN_BACKUP_RISK, name,
            "the dump of %s is not saved: it goes with a volume that the service writes "
            "to, so put its data in a volume of its own",
            name);
    else if (!dump_loader_of(backup, &loader))
        add(p, PLAN_BACKUP_RISK, name,
            "a restore cannot load the dump of %s; add 'restore: COMMAND', which reads the dump "
            "from standard input, beside 'dump'",
            name);
    else if (loader.is_partial)
        add(p, PLAN_BACKUP_RISK, name,
            "the dump of %s does not cover the whole server, and a restore leaves out all other "
            "databases; to save them all, use pg_dumpall or --all-databases",
            name);
}

static void plan_foreign_volume(struct planning *p, const struct deploy_volume *given)
{
    cleanup_of(volume) struct volume volume = {0};
    if (*str_or_empty(given->backup) &&
        store_find(p->store, TABLE_VOLUME, str_or_empty(given->name), &volume) == 0 &&
        !str_equal(volume.backup, given->backup))
        add(p, PLAN_BACKUP_RISK, volume.name,
            "'backup' of volume %s is ignored, because this stack did not create it", volume.name);
}

static void plan_stack(struct planning *p)
{
    store_list(p->store, TABLE_OFFSITE_TARGET, BY_NONE, 0, &p->targets, &p->targets_n);
    offsite_items_list(p->store, &p->items, &p->items_n);
    for (size_t i = 0; i < p->items_n; i++)
        if (deploy_backup_concerns(&p->items[i], p->deploy->name))
            plan_storage(p, &p->items[i]);
    plan_gaps(p);
    for (size_t i = 0; i < p->deploy->services_n; i++)
        plan_dump(p, &p->deploy->services[i]);
    for (size_t i = 0; i < p->deploy->own_volumes_n; i++)
        plan_foreign_volume(p, &p->deploy->own_volumes[i]);
    record_free_list(&offsite_item_type, p->items, p->items_n);
    record_free_list(&offsite_target_type, p->targets, p->targets_n);
}

static bool is_scheduled(const char *schedule)
{
    return *str_or_empty(schedule) && !str_equal(schedule, OFFSITE_OFF);
}

static void plan_without_target(struct planning *p, int level)
{
    const struct change_stack_deploy *deploy = p->deploy;
    bool has_key = false, wants_backups = false;
    for (size_t i = 0; i < deploy->services_n; i++) {
        const struct backup_spec *backup = &deploy->services[i].spec.backup;
        has_key |= *str_or_empty(backup->schedule) != '\0';
        wants_backups |= is_scheduled(backup->schedule) || backup->dump_n > 0 || backup->stop;
    }
    for (size_t i = 0; i < deploy->own_volumes_n; i++) {
        has_key |= *str_or_empty(deploy->own_volumes[i].backup) != '\0';
        wants_backups |= is_scheduled(deploy->own_volumes[i].backup);
    }
    if ((has_key || wants_backups) && level < OFFSITE_LEVEL)
        add(p, PLAN_BACKUP_RISK, deploy->name,
            "x-wherry.backup cannot be deployed until all nodes run version 0.10");
    else if (wants_backups)
        add(p, PLAN_BACKUP_RISK, deploy->name,
            "nothing is backed up despite x-wherry.backup, because no target is set: run 'wherry "
            "backup target set URL'");
}

void backup_plan(struct store *store, const struct change_stack_deploy *deploy,
                 const struct plan_facts *facts, struct plan_reply *reply)
{
    struct planning p = {.deploy = deploy, .facts = facts, .reply = reply};
    struct err ignored; /* the plan itself reports a deploy that is refused */
    if (store_count(store, TABLE_OFFSITE_TARGET) == 0) {
        plan_without_target(&p, store_level(store));
        return;
    }
    if (foresee_copy(store, &p.store, &ignored) < 0)
        return;
    if (foresee_apply(p.store, store_time_ms(store), CHANGE_STACK_DEPLOY, deploy, &ignored) == 0)
        plan_stack(&p);
    store_free(p.store);
}
