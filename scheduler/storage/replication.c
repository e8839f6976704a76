/* SPDX-License-Identifier: Apache-2.0 */
#include "scheduler/storage/replication.h"

#include "scheduler/failover/patience.h"
#include "scheduler/rollout/replace_task.h"
#include "scheduler/storage/volume_affinity.h"
#include "scheduler/storage/volume_groups.h"

#include "base/base.h"
#include "store/replication/replication.h"

/* One replicated volume. */
struct subject {
    struct planner *planner;
    const struct view *view;
    const struct volume_groups *groups;
    size_t group;
    const struct volume *volume;
    const struct replication *r;
    const struct node *home, *second; /* NULL: there is none */
    size_t *assigning; /* the group that gets second copies in this plan; SIZE_MAX: none yet */
};

static const struct node *node_of(const struct planner *planner, int64_t id)
{
    size_t place;
    return lookup_node(&planner->lookup, id, &place) ? &planner->view->nodes[place] : NULL;
}

static bool is_up(const struct node *node)
{
    return node && node->status == NODE_UP;
}

static bool is_usable(const struct node *node)
{
    return is_up(node) && node->availability == AVAILABLE_ACTIVE && node_can_replicate(node);
}

static bool can_run_on(const struct subject *s, const struct node *node)
{
    return volume_groups_refusal(s->groups, s->group, (size_t)(node - s->view->nodes)) ==
           REFUSED_MAX;
}

static bool has_room(const struct subject *s, const struct node *node)
{
    return volume_groups_room_left(s->groups, s->group, node->id) >= 0;
}

/* Speak for the primary's node, which cannot. */
static void propose_for_primary(const struct subject *s, struct change_copy change)
{
    change.volume_id = s->volume->id;
    change.node_id = s->volume->home_node_id;
    change.copy_id = s->r->primary.id;
    planner_copy(s->planner, &change);
}

static void propose(const struct subject *s, enum copy_operation operation, int64_t number)
{
    planner_copy(s->planner, &(struct change_copy){.volume_id = s->volume->id,
                                                   .operation = operation,
                                                   .generation = s->r->generation,
                                                   .number = number});
}

/* True once @wait_ms have passed since @since_ms. */
static bool has_waited(const struct subject *s, int64_t since_ms, int64_t wait_ms)
{
    if (s->view->now_ms - since_ms >= wait_ms)
        return true;
    if (wait_ms < INT64_MAX - since_ms)
        planner_wake(s->planner, since_ms + wait_ms);
    return false;
}

/* --- where the group belongs ------------------------------------------------------------------ */

static bool services_accept(const struct subject *s, const struct node *node)
{
    for (size_t i = 0; i < s->view->services_n; i++)
        if (s->groups->of_service[i] == s->group &&
            filter_machine(&s->view->services[i].spec, node) != NOT_REFUSED)
            return false;
    return true;
}

/* The node that a user chose for any volume of the group; 0: none. */
static int64_t requested_node(const struct subject *s)
{
    for (size_t i = 0; i < s->view->volumes_n; i++)
        if (s->groups->of_volume[i] == s->group && s->view->volumes[i].replication.move_to != 0)
            return s->view->volumes[i].replication.move_to;
    return 0;
}

/* A volume of the group that its node could not release just now; NULL: there is none. */
static const struct volume *find_held(const struct subject *s)
{
    for (size_t i = 0; i < s->view->volumes_n; i++)
        if (s->groups->of_volume[i] == s->group &&
            *str_or_empty(s->view->volumes[i].replication.handover_error))
            return &s->view->volumes[i];
    return NULL;
}

/* The volume that the others follow: one that cannot move, or else the first. */
static const struct volume *anchor_of(const struct subject *s)
{
    const struct volume *anchor = NULL;
    for (size_t i = 0; i < s->view->volumes_n; i++) {
        const struct volume *volume = &s->view->volumes[i];
        if (s->groups->of_volume[i] != s->group || volume->home_node_id == 0)
            continue;
        if (volume->replication.phase != REPLICATION_ACTIVE)
            return volume;
        anchor = anchor ? anchor : volume;
    }
    return anchor ? anchor : s->volume;
}

/* True when work that runs once uses the group's volumes, and a switch would cut it off. */
static bool has_unfinished_work(const struct subject *s)
{
    for (size_t i = 0; i < s->view->services_n; i++) {
        const struct service_tasks *user = &s->planner->lookup.services[i];
        for (size_t k = 0; k < user->n && s->groups->of_service[i] == s->group; k++)
            if (replace_must_finish(s->planner, user->service, user->tasks[k], REPLACE_MOVE))
                return true;
    }
    return false;
}

/* The node that the primary should go to while its own is up; NULL: it stays. */
static const struct node *destination(const struct subject *s)
{
    const struct node *node = node_of(s->planner, requested_node(s));
    if (s->r->primary.failed)
        return s->second;
    const struct volume *held = find_held(s);
    if (held)
        return s->second && s->second->id == held->home_node_id ? s->second : NULL;
    if (is_usable(node))
        return node != s->home ? node : NULL;
    const struct volume *anchor = anchor_of(s);
    node = node_of(s->planner, anchor->home_node_id);
    if (node != s->home && is_usable(node) && anchor->replication.handover == HANDOVER_NONE &&
        !anchor->replication.primary.failed && services_accept(s, node))
        return node;
    bool must_leave = s->home->availability == AVAILABLE_DRAIN || !services_accept(s, s->home);
    if (!must_leave || has_unfinished_work(s))
        return NULL;
    return is_usable(s->second) && can_run_on(s, s->second) ? s->second : NULL;
}

/* True when each replicated volume of the group is on @node_id, or has a current copy there. With
 * @arrived, only the former counts. */
static bool group_is_on(const struct subject *s, int64_t node_id, bool arrived)
{
    for (size_t i = 0; i < s->view->volumes_n; i++) {
        const struct volume *volume = &s->view->volumes[i];
        const struct replication *r = &volume->replication;
        bool ready = r->phase == REPLICATION_ACTIVE && r->second_node_id == node_id &&
                     r->second_state == COPY_CURRENT;
        if (s->groups->of_volume[i] == s->group && volume_is_replicated(volume) &&
            volume->home_node_id != node_id && (arrived || !ready))
            return false;
    }
    return true;
}

/* --- handovers -------------------------------------------------------------------------------- */

/* A service's "failover" setting holds for its volumes too. */
static bool may_fail_over(const struct subject *s)
{
    if (requested_node(s) == s->second->id)
        return true;
    if (s->home && patience_keeps_data_on(s->home))
        return false;
    for (size_t i = 0; i < s->view->services_n && s->home; i++) {
        int64_t wait_ms = s->view->services[i].spec.failover_ms;
        if (s->groups->of_service[i] == s->group && wait_ms != 0 &&
            (wait_ms < 0 || !has_waited(s, s->home->status_ms, wait_ms)))
            return false;
    }
    return group_is_on(s, s->second->id, false) && can_run_on(s, s->second);
}

static enum handover next_handover(const struct subject *s, const struct node *to)
{
    const struct replication *r = s->r;
    if (r->phase != REPLICATION_ACTIVE || r->second_state != COPY_CURRENT || !is_up(s->second))
        return HANDOVER_NONE;
    if (r->handover == HANDOVER_RELEASED)
        return HANDOVER_RELEASED;
    if (!is_up(s->home) || (replication_doubts_primary(r) && !r->primary.failed))
        return may_fail_over(s) ? HANDOVER_FAILOVER : HANDOVER_NONE;
    if (to && to->id == requested_node(s) && r->handover == HANDOVER_NONE && !r->primary.failed &&
        has_unfinished_work(s))
        return HANDOVER_NONE;
    bool ready = to == s->second && (r->primary.failed || group_is_on(s, to->id, false));
    return ready ? HANDOVER_PLANNED : HANDOVER_NONE;
}

/* --- the second copy -------------------------------------------------------------------------- */

static const char *zone_of(const struct subject *s, const struct node *node)
{
    const char *label = *str_or_empty(s->view->spread) ? s->view->spread : "zone";
    return str_or_empty(pair_get(node->labels, node->labels_n, label));
}

/* Lower is better. In this order: it has room, the services can run there, the rest of the group is
 * there, it is in another zone, and it holds few copies. */
static int64_t rank(const struct subject *s, const struct node *node)
{
    const int64_t step = REPLICATION_VOLUMES_MAX + 1;
    int64_t copies = 0;
    bool with_group = false;
    for (size_t i = 0; i < s->view->volumes_n; i++) {
        const struct volume *volume = &s->view->volumes[i];
        bool there =
            volume_is_replicated(volume) &&
            (volume->home_node_id == node->id || volume->replication.second_node_id == node->id);
        copies += there;
        with_group |= there && s->groups->of_volume[i] == s->group;
    }
    bool same_zone = str_equal(zone_of(s, node), zone_of(s, s->home));
    return (!has_room(s, node) * 8 + !can_run_on(s, node) * 4 + !with_group * 2 + same_zone) *
               step +
           copies;
}

static const struct node *choose_second(const struct subject *s)
{
    const struct node *best = NULL;
    int64_t best_rank = 0;
    for (size_t i = 0; i < s->view->nodes_n; i++) {
        const struct node *node = &s->view->nodes[i];
        if (node == s->home || node == s->second || !is_usable(node))
            continue;
        int64_t node_rank = rank(s, node);
        if (!best || node_rank < best_rank) {
            best = node;
            best_rank = node_rank;
        }
    }
    return best;
}

static bool needs_second(const struct subject *s)
{
    const struct replication *r = s->r;
    if (!s->second)
        return true;
    if (r->second_state == COPY_CURRENT)
        return false;
    if (!is_up(s->second))
        return !replication_has_data(r) || has_waited(s, s->second->status_ms, COPY_REPLACE_MS);
    return r->second.failed && has_waited(s, r->second.id, COPY_RETRY_MS);
}

/* The size of a volume that is converted is known only after its second copy has a node. */
static const struct node *find_more_room(const struct subject *s)
{
    const struct replication *r = s->r;
    if (!s->second || r->phase != REPLICATION_PREPARING || !*str_or_empty(r->second.error) ||
        r->second.reserved_bytes >= r->wanted_bytes || has_room(s, s->second))
        return NULL;
    const struct node *node = choose_second(s);
    return node && has_room(s, node) ? node : NULL;
}

/* Only while the primary is sound: otherwise the second copy may be the last one. */
static bool replace_second(const struct subject *s, const struct node *to)
{
    const struct node *node = to && to != s->second && has_room(s, to) ? to : NULL;
    if (!is_up(s->home) || s->r->primary.failed || s->r->handover != HANDOVER_NONE)
        return false;
    /* The new primary has yet to report whether it can mount the volume. */
    if (s->second && !s->r->second.failed && s->r->failover_ms != 0 &&
        !has_waited(s, s->r->failover_ms, COPY_RETRY_MS))
        return false;
    /* A copy that fails where the group belongs is tried again there, or it would go to and fro. */
    if (!node && !(to && to == s->second))
        node = needs_second(s) ? choose_second(s) : find_more_room(s);
    if (!node && (s->second || s->r->second_node_id == 0))
        return false;
    /* One group at a time, so that the next one sees how much room is left. */
    if (*s->assigning != SIZE_MAX && *s->assigning != s->group)
        return true;
    *s->assigning = s->group;
    propose(s, COPY_OP_ASSIGN, node ? node->id : 0);
    return true;
}

/* --- the rest --------------------------------------------------------------------------------- */

static bool may_grow(const struct subject *s)
{
    const struct replication *r = s->r;
    bool absent = r->second_state != COPY_CURRENT && (!is_up(s->second) || r->second.failed);
    return r->wanted_bytes > r->size_bytes && is_up(s->home) && r->handover == HANDOVER_NONE &&
           r->primary.reserved_bytes >= r->wanted_bytes &&
           (absent || r->second.reserved_bytes >= r->wanted_bytes);
}

static void drop_lost_copies(const struct subject *s)
{
    const struct replication *r = s->r;
    struct change_copy change = {.volume_id = s->volume->id, .operation = COPY_OP_DROPPED};
    /* Until the primary's node has installed the files, the second copy may be all that is left. */
    bool needed = r->phase == REPLICATION_CLEANUP && r->primary.id != 0 && !is_up(s->home);
    if (r->second.id != 0 && !is_up(s->second) && !needed) {
        change.node_id = r->second_node_id;
        change.copy_id = r->second.id;
    } else if (r->primary.id != 0 && !s->home && r->phase == REPLICATION_REMOVING) {
        change.node_id = s->volume->home_node_id;
        change.copy_id = r->primary.id;
    }
    if (change.copy_id != 0)
        planner_copy(s->planner, &change);
}

static bool is_move_over(const struct subject *s)
{
    const struct replication *r = s->r;
    if (r->move_to == 0)
        return false;
    if (group_is_on(s, r->move_to, true) || !is_usable(node_of(s->planner, r->move_to)) ||
        find_held(s))
        return true;
    for (size_t i = 0; i < s->view->volumes_n; i++) {
        const struct replication *other = &s->view->volumes[i].replication;
        if (s->groups->of_volume[i] == s->group && other->second_node_id == r->move_to &&
            other->second.failed && has_waited(s, other->second.id, COPY_RETRY_MS))
            return true;
    }
    return false;
}

/* Returns true when the loss of the primary's node has left something to undo. */
static bool clear_up_after_primary(const struct subject *s)
{
    static char reason[] = "the node of its primary copy was lost";
    const struct replication *r = s->r;
    if (is_up(s->home))
        return false;
    if (r->resync_percent > 0 && r->primary.id != 0)
        propose_for_primary(
            s, (struct change_copy){.operation = COPY_OP_REPORT, .report = r->primary});
    else if (r->phase == REPLICATION_EMPTYING && r->second_state == COPY_CURRENT &&
             is_up(s->second) && (!s->home || has_waited(s, s->home->status_ms, COPY_RETRY_MS)))
        propose_for_primary(s, (struct change_copy){.operation = COPY_OP_GIVE_UP,
                                                    .generation = r->phase_generation,
                                                    .report.error = reason});
    else
        return false;
    return true;
}

static void plan_volume(const struct subject *s)
{
    const struct replication *r = s->r;
    if (r->phase == REPLICATION_CLEANUP || r->phase == REPLICATION_REMOVING) {
        drop_lost_copies(s);
        return;
    }
    if (r->phase == REPLICATION_UNDECIDED || clear_up_after_primary(s))
        return;
    const struct node *to =
        r->phase == REPLICATION_ACTIVE && is_up(s->home) ? destination(s) : NULL;
    enum handover handover = next_handover(s, to);
    if (handover != r->handover)
        propose(s, COPY_OP_HANDOVER, handover);
    else if (handover == HANDOVER_NONE && replication_doubts_primary(r) && is_up(s->home) &&
             !r->primary.rolled_back)
        propose_for_primary(
            s, (struct change_copy){.operation = COPY_OP_ALONE, .report.stamp = r->primary.stamp});
    else if (*str_or_empty(r->handover_error) && has_waited(s, r->handover_error_ms, COPY_RETRY_MS))
        propose(s, COPY_OP_MOVED, 1);
    else if (is_move_over(s))
        propose(s, COPY_OP_MOVED, 0);
    else if (!replace_second(s, to) && may_grow(s))
        propose(s, COPY_OP_GROWN, 0);
}

void replication_plan(struct planner *planner)
{
    const struct view *view = planner->view;
    struct volume_groups groups = {0};
    size_t assigning = SIZE_MAX;
    for (size_t i = 0; i < view->volumes_n; i++) {
        const struct volume *volume = &view->volumes[i];
        if (!volume_is_replicated(volume))
            continue;
        if (!groups.lookup)
            volume_groups_init(&groups, &planner->lookup);
        plan_volume(
            &(struct subject){.planner = planner,
                              .view = view,
                              .groups = &groups,
                              .group = groups.of_volume[i],
                              .volume = volume,
                              .assigning = &assigning,
                              .r = &volume->replication,
                              .home = node_of(planner, volume->home_node_id),
                              .second = node_of(planner, volume->replication.second_node_id)});
    }
    volume_groups_release(&groups);
}

bool replication_is_busy(const struct lookup *lookup, const struct spec *spec)
{
    for (size_t i = 0; i < spec->mounts_n; i++) {
        const struct volume_home *home = volume_affinity_volume(lookup, &spec->mounts[i]);
        if (home && replication_holds_tasks(home->row))
            return home->row->replication.phase != REPLICATION_UNDECIDED;
    }
    return false;
}
