/* SPDX-License-Identifier: Apache-2.0 */
#include "store/apply/storage/apply_replication.h"

#include "base/base.h"
#include "base/reason.h"
#include "store/apply/storage/storage_marks.h"
#include "store/level.h"
#include "store/replication/replication_check.h"
#include "store/storage/volume_operation.h"

#define MIN_SIZE_MAX ((int64_t)1 << 50) /* the limit of DRBD */

int apply_replication_set_default(struct apply *apply, struct cluster *cluster, int64_t copies,
                                  struct err *err)
{
    if (copies < 0 || copies > REPLICATION_COPIES)
        return err_set(err, ERR_INVALID, "copies must be 1 or 2");
    if (copies == 0 || copies == cluster->copies)
        return 0;
    if (copies == REPLICATION_COPIES &&
        replication_check_cluster(apply->store, err) != REPLICATION_LACKS_NOTHING)
        return err->code;
    cluster->copies = copies;
    apply_put(apply, TABLE_CLUSTER, cluster);
    apply_event(apply, "cluster", cluster->uuid, "new volumes get %s",
                copies == 1 ? "one copy" : "two copies");
    return 0;
}

static bool must_wait(struct apply *apply, const struct volume *volume)
{
    cleanup_of(data_operation) struct data_operation row = {0};
    return volume_operation_find(apply->store, volume->name, &row) &&
           (row.fresh ||
            (store_level(apply->store) >= REPLICATION_AHEAD_LEVEL && volume->home_node_id != 0));
}

/* Lead the phase towards volume->copies. */
static void settle(struct apply *apply, struct volume *volume)
{
    replication_follow_copies(volume, store_level(apply->store));
    if (volume->copies != REPLICATION_COPIES || volume_is_replicated(volume) ||
        (volume->home_node_id == 0 && *str_or_empty(volume->home_name)) || must_wait(apply, volume))
        return;
    int64_t minor = replication_free_minor(apply->store);
    if (minor >= 0)
        replication_begin(volume, minor, apply->now_ms);
}

int apply_replication_resume(struct apply *apply, const char *name, struct err *err)
{
    cleanup_of(volume) struct volume volume = {0};
    if (store_find(apply->store, TABLE_VOLUME, name, &volume) < 0 ||
        volume.copies != REPLICATION_COPIES || volume_is_replicated(&volume))
        return 0;
    int rv = replication_check_new(apply->store, &volume, err);
    if (rv < 0)
        volume.copies = 0;
    settle(apply, &volume);
    apply_put(apply, TABLE_VOLUME, &volume);
    return rv < 0 ? err_wrap(err, "it now has only one copy") : 0;
}

void apply_replication_begin_awaited(struct apply *apply, const char *name)
{
    cleanup_of(volume) struct volume volume = {0};
    if (store_level(apply->store) < REPLICATION_AHEAD_LEVEL ||
        store_find(apply->store, TABLE_VOLUME, name, &volume) < 0 ||
        volume.copies != REPLICATION_COPIES || volume_is_replicated(&volume))
        return;
    settle(apply, &volume);
    apply_put(apply, TABLE_VOLUME, &volume);
}

/* --- deploys ---------------------------------------------------------------------------------- */

static int64_t default_copies(struct apply *apply)
{
    cleanup_of(cluster) struct cluster cluster = {0};
    store_get(apply->store, TABLE_CLUSTER, 1, &cluster);
    return cluster.copies;
}

/* The default applies to a new volume that can have copies. It is never a reason to refuse a
 * deploy: node/plan/copies_check.h warns instead. An existing volume changes only if the
 * file says so, so that a forgotten override file does not cost it a copy. */
static int64_t copies_for(struct apply *apply, const struct volume *volume, int64_t given,
                          bool is_new)
{
    struct err ignored;
    if (given != 0 || !is_new)
        return given != 0 ? given : volume->copies;
    bool by_default = default_copies(apply) == REPLICATION_COPIES &&
                      replication_check_new(apply->store, volume, &ignored) == 0;
    return by_default ? REPLICATION_COPIES : 0;
}

static int set_copies(struct apply *apply, struct volume *volume, int64_t given, bool is_new,
                      struct err *err)
{
    if (given < 0 || given > REPLICATION_COPIES)
        return err_set(err, ERR_INVALID, "copies must be 1 or 2");
    int64_t copies = copies_for(apply, volume, given, is_new);
    if (copies == REPLICATION_COPIES && volume->copies != copies &&
        replication_check_new(apply->store, volume, err) < 0)
        return err->code;
    bool changes = volume->copies != copies || (given != 0 && !volume->copies_given) ||
                   *str_or_empty(volume->replication.conversion_error);
    free(steal(&volume->replication.conversion_error));
    volume->copies = copies;
    volume->copies_given |= given != 0;
    settle(apply, volume);
    if (changes)
        apply_put(apply, TABLE_VOLUME, volume);
    return 0;
}

static int check_replicated(struct apply *apply, const struct volume *volume, struct err *err)
{
    if (volume->replication.phase == REPLICATION_REMOVING)
        return err_set(err, ERR_CONFLICT, "the volume is being removed: try again when it is gone");
    return volume_is_replicated(volume) ? replication_check_volume(apply->store, volume, err) : 0;
}

static int deploy_volume(struct apply *apply, const struct deploy_volume *wanted, int64_t stack_id,
                         int64_t first_new_id, struct err *err)
{
    const char *name = wanted->name;
    const int64_t given = wanted->copies;
    cleanup_of(volume) struct volume volume = {0};
    int rv = 0;
    if (store_find(apply->store, TABLE_VOLUME, str_or_empty(name), &volume) < 0)
        return 0;
    if (wanted->min_bytes < 0 || wanted->min_bytes > MIN_SIZE_MAX)
        return err_set(err, ERR_INVALID, "volume %.60s: min-size is out of range", name);
    if (volume.stack_id == stack_id && volume.min_bytes != wanted->min_bytes) {
        volume.min_bytes = wanted->min_bytes;
        apply_put(apply, TABLE_VOLUME, &volume);
    }
    if (volume.stack_id == stack_id)
        rv = set_copies(apply, &volume, given, volume.id >= first_new_id, err);
    else if (given != 0 && (given == REPLICATION_COPIES) != (volume.copies == REPLICATION_COPIES))
        rv = err_set(err, ERR_INVALID,
                     "only the stack that created the volume can change its number of copies");
    if (rv == 0)
        rv = check_replicated(apply, &volume, err);
    return rv < 0 ? err_wrap(err, "volume %.60s", name) : 0;
}

/* A service may also mount a volume that the deploy does not describe. */
static int check_mounts(struct apply *apply, const struct spec *spec, struct err *err)
{
    for (size_t i = 0; i < spec->mounts_n; i++) {
        cleanup_of(volume) struct volume volume = {0};
        if (spec->mounts[i].kind == MOUNT_VOLUME &&
            store_find(apply->store, TABLE_VOLUME, str_or_empty(spec->mounts[i].source), &volume) ==
                0 &&
            check_replicated(apply, &volume, err) < 0)
            return err_wrap(err, "volume %.60s", volume.name);
    }
    return 0;
}

int apply_replication_deploy(struct apply *apply, const struct change_stack_deploy *change,
                             int64_t stack_id, int64_t first_new_id, struct err *err)
{
    int rv = 0;
    if (store_level(apply->store) < REPLICATION_LEVEL)
        return 0;
    for (size_t i = 0; i < change->volumes_n && rv == 0; i++)
        rv = deploy_volume(apply, &(struct deploy_volume){.name = change->volumes[i]}, stack_id,
                           first_new_id, err);
    for (size_t i = 0; i < change->own_volumes_n && rv == 0; i++)
        rv = deploy_volume(apply, &change->own_volumes[i], stack_id, first_new_id, err);
    for (size_t i = 0; i < change->services_n && rv == 0; i++)
        rv = check_mounts(apply, &change->services[i].spec, err);
    return rv;
}

/* --- users' commands -------------------------------------------------------------------------- */

/* A new move tries again at once, whichever of the volumes that move together was in use. */
static void clear_handover_errors(struct apply *apply, int64_t home_node_id)
{
    struct volume *volumes;
    size_t n;
    store_list(apply->store, TABLE_VOLUME, BY_NONE, 0, &volumes, &n);
    for (size_t i = 0; i < n; i++) {
        struct replication *r = &volumes[i].replication;
        if (volumes[i].home_node_id != home_node_id || !*str_or_empty(r->handover_error))
            continue;
        free(steal(&r->handover_error));
        apply_put(apply, TABLE_VOLUME, &volumes[i]);
    }
    record_free_list(&volume_type, volumes, n);
}

int apply_replication_move(struct apply *apply, struct volume *volume, int64_t node_id,
                           struct err *err)
{
    cleanup_of(node) struct node node = {0};
    struct replication *r = &volume->replication;
    if (node_id == 0 || r->phase != REPLICATION_ACTIVE)
        return err_set(
            err, ERR_CONFLICT,
            "volume %.100s has two copies, and cannot move to another node right now: see 'wherry "
            "status'",
            volume->name);
    if (task_node_get(apply, node_id, &node, err) < 0)
        return err->code;
    if (!node_can_replicate(&node))
        return err_set(err, ERR_INVALID,
                       "cannot move a volume with two copies to node %s, which has no DRBD: run "
                       "'wherry machine check' there",
                       node.name);
    clear_handover_errors(apply, volume->home_node_id);
    free(steal(&r->handover_error));
    r->move_to = node_id;
    r->generation++;
    apply_put(apply, TABLE_VOLUME, volume);
    apply_event(apply, "volume", volume->name, "is moving to %s", node.name);
    return 0;
}

int apply_replication_cancel(struct apply *apply, const char *name, struct err *err)
{
    cleanup_of(volume) struct volume volume = {0};
    cleanup_of(data_operation) struct data_operation row = {0};
    struct replication *r = &volume.replication;
    if (store_find(apply->store, TABLE_VOLUME, name, &volume) < 0 ||
        !volume_conversion_get(apply->store, &volume, &row))
        return err_set(
            err, ERR_NOTFOUND,
            "nothing to cancel: volume %.130s is not being converted to one or two copies", name);
    if (r->phase == REPLICATION_CLEANUP)
        return err_set(
            err, ERR_CONFLICT,
            "volume %.100s is already converted to one copy, so it is too late to cancel: deploy "
            "again to get two copies",
            name);
    volume.copies = replication_has_data(r) ? REPLICATION_COPIES : 1;
    free(steal(&r->conversion_error));
    settle(apply, &volume);
    apply_put(apply, TABLE_VOLUME, &volume);
    apply_event(apply, "volume", name, "was not converted: canceled");
    return 0;
}

bool apply_replication_remove(struct apply *apply, struct volume *volume)
{
    struct replication *r = &volume->replication;
    if (volume->home_node_id == 0) {
        record_release(&volume_copy_type, &r->primary);
        r->primary = (struct volume_copy){0};
    }
    if (r->primary.id == 0 && r->second.id == 0)
        return false;
    replication_set_phase(r, REPLICATION_REMOVING);
    apply_put(apply, TABLE_VOLUME, volume);
    return true;
}

void apply_replication_distrust_all(struct apply *apply, bool forget)
{
    struct volume *volumes;
    size_t n;
    store_list(apply->store, TABLE_VOLUME, BY_NONE, 0, &volumes, &n);
    for (size_t i = 0; i < n; i++) {
        struct volume *volume = &volumes[i];
        if (!volume_is_replicated(volume))
            continue;
        replication_distrust(volume);
        if (forget) {
            volume->replication.phase = REPLICATION_OFF;
            volume->replication.size_bytes = volume->replication.wanted_bytes = 0;
            if (volume->copies == REPLICATION_COPIES)
                replication_begin(volume, volume->replication.minor, apply->now_ms);
        }
        apply_put(apply, TABLE_VOLUME, volume);
    }
    record_free_list(&volume_type, volumes, n);
}

/* --- the nodes' and the leader's changes ------------------------------------------------------ */

static void add_events(struct apply *apply, const struct volume *old, const struct volume *new,
                       const struct change_copy *change)
{
    const struct replication *was = &old->replication, *is = &new->replication;
    cleanup_of(node) struct node home = {0}, second = {0};
    store_get(apply->store, TABLE_NODE, new->home_node_id, &home);
    store_get(apply->store, TABLE_NODE, is->second_node_id, &second);
    const char *on = str_or_empty(home.name), *other = str_or_empty(second.name);
    if (change->operation == COPY_OP_FORCE)
        apply_event(apply, "volume", new->name, "a user promoted its data on %s", on);
    else if (change->operation == COPY_OP_PROMOTE)
        apply_event_as(apply, was->handover == HANDOVER_FAILOVER ? EVENT_WARNING : EVENT_INFO,
                       "volume", new->name, "%s to %s",
                       was->handover == HANDOVER_FAILOVER ? "failed over" : "switched", on);
    else if (is->primary.rolled_back > was->primary.rolled_back ||
             is->second.rolled_back > was->second.rolled_back)
        apply_event_as(apply, EVENT_WARNING, "volume", new->name,
                       "its copy on %s is not used, because that disk went back in time",
                       change->node_id == home.id ? on : other);
    else if (change->operation == COPY_OP_DIFFERS)
        apply_event_as(apply, EVENT_WARNING, "volume", new->name,
                       "its copy on %s differs from the primary on %s", other, on);
    else if (change->operation == COPY_OP_VERIFIED)
        apply_event(apply, "volume", new->name, "its copy on %s %s the primary", other,
                    is->repaired ? "was repaired from" : "matches");
    else if (change->operation == COPY_OP_GROWN)
        apply_event(apply, "volume", new->name, "grows to %" PRId64 " MiB", is->size_bytes >> 20);
    else if (change->operation == COPY_OP_ASSIGN && second.id)
        apply_event(apply, "volume", new->name, "gets a second copy on %s", other);
    else if (change->operation == COPY_OP_GIVE_UP)
        apply_event_as(apply, EVENT_ERROR, "volume", new->name, "cannot be converted: %.150s",
                       is->conversion_error);
    else if (change->operation == COPY_OP_STAY)
        apply_event_as(apply, EVENT_WARNING, "volume", new->name, "stays on %s: %.150s", on,
                       is->handover_error);
    else if (change->operation == COPY_OP_COPIED)
        apply_event(apply, "volume", new->name, "is %s",
                    is->phase == REPLICATION_CLEANUP ? "no longer replicated" : "replicated");
    else if (second.id && (was->second_state == COPY_CURRENT) != (is->second_state == COPY_CURRENT))
        apply_event_as(apply, is->second_state == COPY_CURRENT ? EVENT_INFO : EVENT_WARNING,
                       "volume", new->name, "its copy on %s is %s", other,
                       is->second_state == COPY_CURRENT ? "current" : "behind");
}

int apply_copy(struct apply *apply, const struct change_copy *change, struct err *err)
{
    cleanup_of(volume) struct volume volume = {0}, old = {0};
    if (apply_get(apply, TABLE_VOLUME, change->volume_id, &volume, err) < 0)
        return err->code;
    if (change->operation == COPY_OP_COPIED_AHEAD &&
        !volume_conversion_may_stop_tasks(apply->store, volume.name))
        return err_set(err, ERR_CONFLICT,
                       "the number of copies of volume %.130s cannot change yet, because its tasks "
                       "cannot be stopped now",
                       volume.name);
    record_copy(&volume_type, &volume, &old);
    if (replication_change(&volume, change, apply->now_ms, err) < 0)
        return err->code;
    /* Stamps are frequent and concern nobody else, so they wake no watcher of the table. */
    if (change->operation == COPY_OP_STAMP) {
        row_put(apply->store, TABLE_VOLUME, &volume);
        return 0;
    }
    const struct replication *r = &volume.replication;
    if (r->phase == REPLICATION_REMOVING && r->primary.id == 0 && r->second.id == 0) {
        storage_marks_delete(apply, volume.name);
        apply_delete(apply, TABLE_VOLUME, volume.id);
        apply_event(apply, "volume", volume.name, "removed");
        return 0;
    }
    add_events(apply, &old, &volume, change);
    apply_put(apply, TABLE_VOLUME, &volume); /* first, so that its own device counts as free */
    settle(apply, &volume);
    apply_put(apply, TABLE_VOLUME, &volume);
    return 0;
}
