/* SPDX-License-Identifier: Apache-2.0 */
#include "node/plan/slot_changes.h"

#include "base/base.h"
#include "base/fs/fileset.h"
#include "base/reason.h"
#include "node/plan/plan_facts.h"
#include "node/plan/risks.h"
#include "node/plan/storage_changes.h"
#include "store/offsite/offsite_database.h"
#include "store/storage/per_replica.h"
#include "store/storage/slot_data.h"
#include "store/storage/storage.h"

#define KEEP_OR_REMOVE "copy it with 'wherry volume export' and 'import', or remove it"

static bool mounts_anonymous(const struct spec *spec, const char *path)
{
    const char *inside = "";
    const struct mount_spec *mount = storage_mount_at(spec, path, &inside);
    return mount && !*inside && storage_of_mount(mount, NULL) == STORAGE_SLOT &&
           !*str_or_empty(mount->per_replica);
}

/* True if the tasks of @spec have a slot volume at @path. @is_assumed is the answer if that depends
 * on an image about which nothing is known. */
static bool has_slot_volume(const struct stack_comparison *c, const struct spec *spec,
                            const char *path, bool is_assumed)
{
    const struct surveyed_image *image = plan_facts_any_image(c->facts, spec);
    if (risks_is_mounted_over(spec, path))
        return mounts_anonymous(spec, path);
    return image ? plan_facts_declares(image, path) : is_assumed;
}

/* A mount that @new has inside the volume at @path, and @old has not; or NULL. */
static const struct mount_spec *find_new_inner_mount(const struct stack_comparison *c,
                                                     const struct spec *old, const struct spec *new,
                                                     const char *path)
{
    for (size_t i = 0; i < new->mounts_n; i++) {
        cleanup_free char *target = host_path_clean(new->mounts[i].target);
        const char *inside = "";
        const struct mount_spec *was = storage_mount_at(old, target, &inside);
        if (*str_or_empty(fileset_below(target, path)) &&
            (!was || str_equal(inside, fileset_below(target, path))) &&
            !has_slot_volume(c, old, target, false) &&
            storage_mount_is_blank(c->states->after, &new->mounts[i]))
            return &new->mounts[i];
    }
    return NULL;
}

/* One volume of a slot. A slot remembers all that it ever had, until they are removed. */
struct slot_volume {
    const struct slot_data *row;
    const char *path;
    const char *name;
    const struct service *old; /* its service before the deploy, or NULL */
    bool is_mounted;           /* by the tasks of @old */
};

static enum deploy_level level_of_loss(const struct slot_volume *v)
{
    return v->is_mounted && !storage_key_is_temporary(v->path) ? DEPLOY_DANGEROUS : DEPLOY_WARNING;
}

static void compare_slot_volume(const struct stack_comparison *c, const struct slot_volume *v,
                                const struct service *new)
{
    const struct spec *spec = &new->spec;
    const char *inside = "";
    const struct mount_spec *mount = storage_mount_at(spec, v->path, &inside);
    if (has_slot_volume(c, spec, v->path, slot_data_is_used(v->row))) {
        mount = v->is_mounted ? find_new_inner_mount(c, &v->old->spec, spec, v->path) : NULL;
        if (!mount)
            return;
    }
    if (mount) {
        stack_comparison_report(c, level_of_loss(v), REASON_STORAGE_CHANGED, new,
                                ": the mount at %s does not get the earlier data, which stays in "
                                "volume %s on %s; " KEEP_OR_REMOVE,
                                mount->target, v->name, v->row->current.node);
        return;
    }
    /* A tmpfs is the way to say that the files do not matter. */
    if (!risks_is_mounted_over(spec, v->path) ||
        (v->is_mounted && offsite_database_rank(spec, v->path) == DATA_RANK_DATABASE))
        stack_comparison_report(
            c, level_of_loss(v), REASON_STORAGE_CHANGED, new,
            " no longer has a volume at %s; the earlier data stays in volume %s "
            "on %s; " KEEP_OR_REMOVE,
            v->path, v->name, v->row->current.node);
}

/* The service of @v is gone. A new one with a volume at the same path is probably its new name. */
static void find_renamed(const struct stack_comparison *c, const struct slot_volume *v)
{
    const struct service *successor = v->old ? stack_comparison_successor(c, v->old) : NULL;
    FOR_EACH_IN_STACK (new, &c->after)
        if (!stack_services_find(&c->before, new->name) && !mode_is_job(new->spec.mode) &&
            (per_replica_is_target(v->path)
                 ? stateful_has_volume(&new->spec, v->path)
                 : new == successor || has_slot_volume(c, &new->spec, v->path, false))) {
            stack_comparison_report(c, level_of_loss(v), REASON_STORAGE_CHANGED, new,
                                    " does not get the data of %s.%s at %s, which stays in volume "
                                    "%s on %s; " KEEP_OR_REMOVE,
                                    v->row->stack, v->row->service, v->path, v->name,
                                    v->row->current.node);
            return;
        }
}

static void check_slot_volume(const struct stack_comparison *c, const struct slot_data *row,
                              const char *path)
{
    const struct service *old = stack_services_find(&c->before, row->service);
    const struct service *new = stack_services_find(&c->after, row->service);
    cleanup_free char *name =
        slot_volume_name(row->stack, row->service, row->slot, row->current.generation, path);
    const bool is_named = per_replica_is_target(path);
    const struct slot_volume v = {row, path, name, old,
                                  old && slot_data_is_used(row) &&
                                      (is_named ? stateful_has_volume(&old->spec, path)
                                                : has_slot_volume(c, &old->spec, path, true))};
    if (!new)
        find_renamed(c, &v);
    else if (!is_named && !mode_is_job(new->spec.mode))
        compare_slot_volume(c, &v, new);
    /* Its mount point has the dangerous finding (storage_changes.h). */
    else if (is_named && !stateful_has_volume(&new->spec, path))
        stack_comparison_report(c, DEPLOY_WARNING, REASON_STORAGE_CHANGED, new,
                                " no longer has the per-replica volume %s; the earlier data stays "
                                "in volumes such as %s on %s; " KEEP_OR_REMOVE,
                                path, name, row->current.node);
}

void slot_changes_find(const struct stack_comparison *c)
{
    cleanup_of(slot_copy) struct slot_copy seen = {0}; /* "SERVICE PATH" */
    struct slot_data *rows;
    size_t n;
    store_list(c->states->before, TABLE_SLOT_DATA, BY_NONE, 0, &rows, &n);
    /* One slot speaks for its service, and one that is in use comes first. */
    for (int is_used = 1; is_used >= 0; is_used--)
        for (const struct slot_data *row = rows; row && row < rows + n; row++) {
            if (!str_equal(row->stack, c->stack) || slot_data_is_used(row) != is_used)
                continue;
            for (size_t i = 0; i < row->current.targets_n; i++) {
                const char *path = str_or_empty(row->current.targets[i]);
                cleanup_free char *key = str_printf("%s %s", row->service, path);
                if (slot_copy_has(&seen, key))
                    continue;
                LIST_ADD(seen.targets) = steal(&key);
                check_slot_volume(c, row, path);
            }
        }
    record_free_list(&slot_data_type, rows, n);
}
