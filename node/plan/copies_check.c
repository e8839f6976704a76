/* SPDX-License-Identifier: Apache-2.0 */
#include "node/plan/copies_check.h"

#include "base/base.h"
#include "node/cluster/leader/leader.h"
#include "node/plan/foresee.h"
#include "scheduler/storage/copy_disk_space.h"
#include "scheduler/storage/volume_groups.h"
#include "store/quota/quota_scope.h"
#include "store/replication/replication_check.h"
#include "store/storage/storage.h"

#define MIB ((int64_t)1 << 20)

/* The state with the deploy carried out. */
struct trial {
    struct store *before, *after;
    const struct plan_facts *facts;
    int64_t stack_id;
    struct view view;
    struct plan plan;
    struct lookup lookup;
    struct volume_groups groups;
    bool *is_new;  /* for each volume: it gets copies that no node has reserved yet */
    int64_t *left; /* for each node: its room, without the new volumes that are not checked yet */
    struct copies_outcome *outcome;
};

static bool default_is_two(struct store *store)
{
    cleanup_of(cluster) struct cluster cluster = {0};
    store_get(store, TABLE_CLUSTER, 1, &cluster);
    return cluster.copies == REPLICATION_COPIES;
}

static bool may_get_copies(struct store *store, const char *name, int64_t given)
{
    cleanup_of(volume) struct volume volume = {0};
    if (store_find(store, TABLE_VOLUME, str_or_empty(name), &volume) < 0)
        return given == REPLICATION_COPIES || (given == 0 && default_is_two(store));
    if (!volume_is_replicated(&volume))
        return given == REPLICATION_COPIES;
    return volume.replication.phase == REPLICATION_CREATING && volume.home_node_id == 0;
}

bool copies_check_is_needed(struct store *store, const struct deploy_request *request)
{
    bool needed = false;
    for (size_t i = 0; i < request->volumes_n && !needed; i++)
        needed = may_get_copies(store, request->volumes[i], 0);
    for (size_t i = 0; i < request->own_volumes_n && !needed; i++)
        needed =
            request->own_volumes[i].min_bytes > 0 ||
            may_get_copies(store, request->own_volumes[i].name, request->own_volumes[i].copies);
    return needed;
}

static void warn_if_kept(struct store *store, const char *stack, const char *name,
                         struct deploy_reply *reply)
{
    cleanup_of(volume) struct volume volume = {0};
    cleanup_of(stack) struct stack owner = {0};
    if (store_find(store, TABLE_VOLUME, str_or_empty(name), &volume) == 0 &&
        volume.copies == REPLICATION_COPIES && volume.copies_given && !default_is_two(store) &&
        (store_get(store, TABLE_STACK, volume.stack_id, &owner) < 0 ||
         str_equal(owner.name, stack)))
        LIST_ADD(reply->warnings) = str_printf(
            "volume %s keeps its two copies; to remove the second, set 'x-wherry: {copies: 1}'",
            name);
}

void copies_check_warn_of_kept(struct store *store, const struct deploy_request *request,
                               struct deploy_reply *reply)
{
    for (size_t i = 0; i < request->volumes_n; i++)
        warn_if_kept(store, request->name, request->volumes[i], reply);
    for (size_t i = 0; i < request->own_volumes_n; i++)
        if (request->own_volumes[i].copies == 0)
            warn_if_kept(store, request->name, request->own_volumes[i].name, reply);
}

/* --- what the state's own checks find --------------------------------------------------------- */

/* Only the nodes know why they have no DRBD. */
static int check_drbd(struct store *store, const struct plan_facts *facts, struct err *err)
{
    cleanup_buf struct buf why = BUF_INIT;
    struct view view;
    struct err ignored;
    if (replication_check_cluster(store, &ignored) != REPLICATION_LACKS_DRBD)
        return 0;
    view_read(store, 0, &view);
    plan_facts_explain_no_copies(facts, &view, &why);
    view_release(&view);
    return err_set(err, ERR_INVALID, "two copies require two nodes with DRBD%s%s",
                   why.len > 0 ? "; " : "", str_or_empty(why.data));
}

static void warn(struct trial *t, const struct volume *volume, const char *why)
{
    LIST_ADD(t->outcome->warnings) = str_printf(
        "volume %s gets one copy, although the cluster's default is two: %s", volume->name, why);
}

static void warn_of_ordinary(struct trial *t, const struct volume *volume)
{
    cleanup_of(volume) struct volume old = {0};
    struct err why = {0};
    if (volume->stack_id != t->stack_id || volume->copies != 0 ||
        storage_of_volume(volume) != STORAGE_VOLUME ||
        store_get(t->before, TABLE_VOLUME, volume->id, &old) == 0)
        return;
    if (replication_check_volume(t->after, volume, &why) < 0 ||
        check_drbd(t->after, t->facts, &why) < 0 ||
        replication_check_new(t->after, volume, &why) < 0)
        warn(t, volume, why.msg);
}

/* --- nodes and their room --------------------------------------------------------------------- */

static bool is_usable(const struct node *node)
{
    return node->status == NODE_UP && node->availability == AVAILABLE_ACTIVE &&
           node_can_replicate(node);
}

/* The node with the most room but @other; SIZE_MAX: none. */
static size_t find_roomiest(const struct trial *t, size_t other)
{
    size_t best = SIZE_MAX;
    for (size_t i = 0; i < t->view.nodes_n; i++)
        if (i != other && is_usable(&t->view.nodes[i]) &&
            (best == SIZE_MAX || t->left[i] > t->left[best]))
            best = i;
    return best;
}

static int check_services(const struct trial *t, size_t group, struct err *err)
{
    for (size_t i = 0; i < t->view.services_n; i++)
        for (size_t k = 0; k < t->plan.unplaced_n && t->groups.of_service[i] == group; k++)
            if (t->plan.unplaced[k].service_id == t->view.services[i].id &&
                t->plan.unplaced[k].refused[REFUSED_DRBD] > 0)
                return err_set(err, ERR_INVALID,
                               "the nodes that can run %.40s.%.40s lack DRBD or disk space: run "
                               "'wherry machine check' there",
                               t->view.services[i].stack, t->view.services[i].name);
    return 0;
}

/* Take the room for volume number @at from its two nodes. Where the trial has not chosen them, as
 * for a service that waits, assume the best. */
static int reserve_bytes(struct trial *t, size_t at, int64_t bytes, struct err *err)
{
    const struct volume *volume = &t->view.volumes[at];
    size_t places[REPLICATION_COPIES];
    if (!lookup_node(&t->lookup, volume->home_node_id, &places[0])) {
        if (check_services(t, t->groups.of_volume[at], err) < 0)
            return err->code;
        places[0] = find_roomiest(t, SIZE_MAX);
    }
    if (!lookup_node(&t->lookup, volume->replication.second_node_id, &places[1]))
        places[1] = find_roomiest(t, places[0]);
    if (places[0] == SIZE_MAX || places[1] == SIZE_MAX)
        return err_set(err, ERR_INVALID,
                       "two copies require two nodes with DRBD that are up and active: see "
                       "'wherry node ls'");
    for (size_t i = 0; i < ARRAY_SIZE(places); i++) {
        int64_t left = t->left[places[i]];
        if (left < bytes)
            return err_set(err, ERR_NOSPACE,
                           "not enough disk space: each copy needs %" PRId64 " MiB, but %.40s has "
                           "%" PRId64 " MiB left for it; free some space, or set a smaller %s",
                           bytes / MIB, t->view.nodes[places[i]].name, left > 0 ? left / MIB : 0,
                           volume->min_bytes >= bytes ? "min-size" : "size in driver_opts");
        t->left[places[i]] -= bytes;
    }
    return 0;
}

static int reserve(struct trial *t, size_t at, struct err *err)
{
    return reserve_bytes(t, at, copy_size_planned(&t->view.volumes[at]), err);
}

/* A volume never gives up a size that it has asked for, so a raised min-size has to fit. */
static int reserve_growth(struct trial *t, size_t at, struct err *err)
{
    const struct volume *volume = &t->view.volumes[at];
    const int64_t bytes = copy_size_planned(volume);
    const int64_t more = copy_size_next(bytes, INT64_MAX, copy_size_bounds(volume)) - bytes;
    const bool grows = volume->stack_id == t->stack_id && volume_is_replicated(volume) && more > 0;
    return grows ? reserve_bytes(t, at, more, err) : 0;
}

static bool is_default_of(const struct trial *t, size_t at, size_t group)
{
    return t->is_new[at] && !t->view.volumes[at].copies_given && t->groups.of_volume[at] == group;
}

/* A second copy is of no use unless all volumes of the group have one. */
static void reserve_defaults(struct trial *t, size_t group)
{
    size_t size = t->view.nodes_n * sizeof(*t->left);
    cleanup_free int64_t *left = mem_copy(t->left, size);
    struct err why = {0};
    int rv = 0;
    for (size_t i = 0; i < t->view.volumes_n && rv == 0; i++)
        if (is_default_of(t, i, group))
            rv = reserve(t, i, &why);
    for (size_t i = 0; i < t->view.volumes_n && rv < 0; i++) {
        if (!is_default_of(t, i, group))
            continue;
        memcpy(t->left, left, size);
        LIST_ADD(t->outcome->single) = str_copy(t->view.volumes[i].name);
        warn(t, &t->view.volumes[i], why.msg);
    }
}

static bool has_users(const struct trial *t, size_t at)
{
    for (size_t i = 0; i < t->view.services_n; i++)
        if (t->groups.of_service[i] == t->groups.of_volume[at])
            return true;
    return t->view.volumes[at].home_node_id != 0;
}

static void find_new(struct trial *t)
{
    size_t place;
    for (size_t i = 0; i < t->view.nodes_n; i++)
        t->left[i] = copy_disk_space_left(&t->lookup, t->view.nodes[i].id);
    for (size_t i = 0; i < t->view.volumes_n; i++) {
        const struct volume *volume = &t->view.volumes[i];
        t->is_new[i] = volume->stack_id == t->stack_id && volume_is_replicated(volume) &&
                       may_get_copies(t->before, volume->name, REPLICATION_COPIES) &&
                       has_users(t, i);
        if (t->is_new[i] && lookup_node(&t->lookup, volume->home_node_id, &place))
            t->left[place] += copy_size_planned(volume);
        if (t->is_new[i] && lookup_node(&t->lookup, volume->replication.second_node_id, &place))
            t->left[place] += copy_size_planned(volume);
    }
}

/* A copy takes its space at once, before a quota could stop any task. */
static int check_quota(const struct trial *t, const char *stack, struct err *err)
{
    cleanup_of(quota_cover) struct quota_cover cover = {0};
    int64_t bytes = 0;
    for (size_t i = 0; i < t->view.volumes_n; i++)
        if (t->view.volumes[i].stack_id == t->stack_id && volume_is_replicated(&t->view.volumes[i]))
            bytes += REPLICATION_COPIES * t->view.volumes[i].min_bytes;
    quota_scope_cover_get(t->after, stack, &cover);
    for (size_t i = 0; i < cover.quotas_n; i++)
        if (cover.quotas[i].limits.disk_bytes > 0 && bytes > cover.quotas[i].limits.disk_bytes)
            return err_set(
                err, ERR_NOSPACE,
                "the volumes' min-size settings need %" PRId64
                " MiB for both copies, which exceeds the disk quota: see 'wherry cluster quota ls'",
                bytes / MIB);
    return 0;
}

static int check_volumes(struct trial *t, struct err *err)
{
    const struct volume *volumes = t->view.volumes;
    find_new(t);
    for (size_t i = 0; i < t->view.volumes_n; i++)
        if ((t->is_new[i] && volumes[i].copies_given && reserve(t, i, err) < 0) ||
            reserve_growth(t, i, err) < 0)
            return err_wrap(err, "volume %.60s", volumes[i].name);
    for (size_t i = 0; i < t->view.volumes_n; i++) {
        if (t->groups.of_volume[i] == i)
            reserve_defaults(t, i);
        if (default_is_two(t->after))
            warn_of_ordinary(t, &volumes[i]);
    }
    return 0;
}

/* --- the trial -------------------------------------------------------------------------------- */

/* Give a volume that is converted the size that its node would choose. */
static void set_size(struct trial *t, const struct surveyed_volume *surveyed, int64_t node_id)
{
    cleanup_of(volume) struct volume volume = {0};
    struct err ignored;
    if (store_find(t->after, TABLE_VOLUME, str_or_empty(surveyed->name), &volume) < 0)
        return;
    const struct change_copy grow = {
        .volume_id = volume.id,
        .operation = COPY_OP_GROW,
        .node_id = node_id,
        .copy_id = volume.replication.primary.id,
        .number = copy_size_first(surveyed->used_bytes, copy_size_bounds(&volume))};
    foresee_apply(t->after, store_time_ms(t->after), CHANGE_COPY, &grow, &ignored);
}

static int run_trial(struct trial *t, const char *name, struct err *err)
{
    cleanup_of(stack) struct stack stack = {0};
    const struct plan_facts *facts = t->facts;
    store_find(t->after, TABLE_STACK, name, &stack);
    t->stack_id = stack.id;
    for (size_t i = 0; i < facts->nodes_n; i++)
        for (size_t k = 0; k < facts->nodes[i].survey.volumes_n; k++)
            set_size(t, &facts->nodes[i].survey.volumes[k], facts->nodes[i].node_id);
    foresee_rest(t->after, facts);
    view_read(t->after, store_time_ms(t->after), &t->view);
    t->view.disks = facts->disks;
    t->view.disks_n = facts->disks_n;
    scheduler_plan(&t->view, &t->plan);
    lookup_init(&t->lookup, &t->view);
    volume_groups_init(&t->groups, &t->lookup);
    t->is_new = mem_alloc(t->view.volumes_n, sizeof(*t->is_new));
    t->left = mem_alloc(t->view.nodes_n, sizeof(*t->left));
    int rv = check_quota(t, name, err) < 0 ? err->code : check_volumes(t, err);
    free(t->left);
    free(t->is_new);
    volume_groups_release(&t->groups);
    lookup_release(&t->lookup);
    plan_release(&t->plan);
    view_release(&t->view);
    return rv;
}

int copies_check(struct store *store, const struct change_stack_deploy *deploy,
                 const struct plan_facts *facts, struct copies_outcome *outcome, struct err *err)
{
    struct trial t = {.before = store, .facts = facts, .outcome = outcome};
    struct err ignored;
    for (size_t i = 0; i < deploy->own_volumes_n; i++) {
        const struct deploy_volume *volume = &deploy->own_volumes[i];
        if (volume->copies == REPLICATION_COPIES &&
            may_get_copies(store, volume->name, volume->copies) &&
            check_drbd(store, facts, err) < 0)
            return err_wrap(err, "volume %.60s", str_or_empty(volume->name));
    }
    t.after = store_copy(store);
    int rv = 0;
    if (foresee_apply(t.after, store_time_ms(store), CHANGE_STACK_DEPLOY, deploy, &ignored) == 0)
        rv = run_trial(&t, deploy->name, err);
    store_free(t.after);
    return rv;
}

int copies_check_move(struct store *store, const char *name, int64_t node_id,
                      const struct plan_facts *facts, struct err *err)
{
    struct view view;
    struct lookup lookup;
    struct volume_groups groups;
    size_t place;
    int rv = 0;
    view_read(store, 0, &view);
    view.disks = facts->disks;
    view.disks_n = facts->disks_n;
    lookup_init(&lookup, &view);
    volume_groups_init(&groups, &lookup);
    const struct volume_home *home = lookup_volume(&lookup, name);
    if (home && lookup_node(&lookup, node_id, &place)) {
        int64_t left =
            volume_groups_room_left(&groups, groups.of_volume[home->row - view.volumes], node_id);
        if (left < 0)
            rv = err_set(err, ERR_NOSPACE,
                         "not enough disk space: %.40s needs %" PRId64
                         " MiB more for a copy of volume %.100s",
                         view.nodes[place].name, (MIB - 1 - left) / MIB, name);
    }
    volume_groups_release(&groups);
    lookup_release(&lookup);
    view_release(&view);
    return rv;
}

static bool is_single(const struct copies_outcome *outcome, const char *name)
{
    for (size_t i = 0; i < outcome->single_n; i++)
        if (str_equal(outcome->single[i], name))
            return true;
    return false;
}

void copies_check_amend(const struct copies_outcome *outcome, struct deploy_request *request)
{
    size_t kept = 0;
    for (size_t i = 0; i < request->volumes_n; i++)
        if (is_single(outcome, request->volumes[i]))
            LIST_ADD(request->own_volumes) = (struct deploy_volume){.name = request->volumes[i]};
        else
            request->volumes[kept++] = request->volumes[i];
    request->volumes_n = kept;
    for (size_t i = 0; i < request->own_volumes_n; i++)
        if (is_single(outcome, request->own_volumes[i].name))
            request->own_volumes[i].copies = 1;
}
