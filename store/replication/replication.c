/* SPDX-License-Identifier: Apache-2.0 */
#include "store/replication/replication.h"

#include "base/base.h"

/* --- questions -------------------------------------------------------------------------------- */

bool volume_is_replicated(const struct volume *volume)
{
    return volume->replication.phase != REPLICATION_OFF;
}

bool replication_uses_directory(const struct volume *volume)
{
    const struct replication *r = &volume->replication;
    return r->phase == REPLICATION_OFF || r->phase == REPLICATION_PREPARING ||
           (r->phase == REPLICATION_CLEANUP && (r->primary.id == 0 || r->unfilled));
}

int replication_converts_to(const struct volume *volume)
{
    const struct replication *r = &volume->replication;
    if (*str_or_empty(r->conversion_error))
        return 0;
    if (r->phase == REPLICATION_PREPARING || r->phase == REPLICATION_FILLING)
        return REPLICATION_COPIES;
    if (r->phase == REPLICATION_CLEANUP)
        return replication_uses_directory(volume) ? 0 : 1;
    return replication_has_data(r) && volume->copies != REPLICATION_COPIES ? 1 : 0;
}

bool replication_is_in_last_pass(const struct replication *r)
{
    return r->phase == REPLICATION_FILLING || r->phase == REPLICATION_EMPTYING;
}

bool replication_has_data(const struct replication *r)
{
    return r->phase == REPLICATION_ACTIVE || r->phase == REPLICATION_EMPTYING;
}

bool replication_doubts_primary(const struct replication *r)
{
    return r->unverified != 0 && r->second_state == COPY_CURRENT;
}

bool replication_is_comparing(const struct replication *r)
{
    return r->unverified != 0 && r->second_state == COPY_SYNCED;
}

const char *replication_holds_tasks(const struct volume *volume)
{
    const struct replication *r = &volume->replication;
    if (replication_uses_directory(volume) || r->phase == REPLICATION_CREATING)
        return NULL;
    if (r->phase == REPLICATION_UNDECIDED)
        return "have a copy promoted";
    if (r->phase == REPLICATION_REMOVING)
        return "be removed";
    if (r->phase != REPLICATION_ACTIVE)
        return "be converted";
    bool switches = r->handover == HANDOVER_PLANNED || r->handover == HANDOVER_RELEASED;
    return switches ? "switch to its other copy" : NULL;
}

bool node_can_replicate(const struct node *node)
{
    return !node->witness && pair_get(node->labels, node->labels_n, NODE_LABEL_DRBD);
}

/* --- phases ----------------------------------------------------------------------------------- */

void replication_set_phase(struct replication *r, enum replication_phase phase)
{
    r->phase = phase;
    r->phase_generation = ++r->generation;
    r->handover = HANDOVER_NONE;
    r->unfilled = false;
}

static void clear_copy(struct volume_copy *copy)
{
    record_release(&volume_copy_type, copy);
    *copy = (struct volume_copy){0};
}

/* The generation stays, so that no late change fits a later replication of the volume. */
static void turn_off(struct replication *r)
{
    clear_copy(&r->primary);
    clear_copy(&r->second);
    free(r->conversion_error);
    free(r->handover_error);
    *r = (struct replication){.generation = r->generation + 1};
}

void replication_begin(struct volume *volume, int64_t minor, int64_t now_ms)
{
    struct replication *r = &volume->replication;
    bool exists = volume->home_node_id != 0 || *str_or_empty(volume->home_name);
    check(r->phase == REPLICATION_OFF);
    r->minor = minor;
    r->primary.id = now_ms > 0 ? now_ms : 1;
    replication_set_phase(r, exists ? REPLICATION_PREPARING : REPLICATION_CREATING);
}

void replication_follow_copies(struct volume *volume, int level)
{
    struct replication *r = &volume->replication;
    bool unfilled = r->phase == REPLICATION_CREATING || r->phase == REPLICATION_PREPARING ||
                    r->phase == REPLICATION_FILLING;
    if (volume->copies == REPLICATION_COPIES) {
        if (r->phase == REPLICATION_EMPTYING)
            replication_set_phase(r, REPLICATION_ACTIVE);
    } else if (r->phase == REPLICATION_ACTIVE && !*str_or_empty(r->conversion_error)) {
        if (level < REPLICATION_AHEAD_LEVEL)
            replication_set_phase(r, REPLICATION_EMPTYING);
    } else if (unfilled && volume->home_node_id == 0) {
        turn_off(r);
    } else if (unfilled) {
        r->second_state = COPY_BEHIND; /* in CLEANUP, a current copy has the files */
        replication_set_phase(r, REPLICATION_CLEANUP);
        r->unfilled = level >= REPLICATION_AHEAD_LEVEL;
    }
}

static void set_second(struct replication *r, int64_t node_id, int64_t id)
{
    clear_copy(&r->second);
    r->second.id = id;
    r->second_node_id = node_id;
    r->second_state = COPY_BEHIND;
    r->behind_ms = 0;
    r->resync_percent = 0;
    r->unverified = r->verified_ms = 0;
    r->differs = r->rebuild = r->repaired = false;
}

void replication_lose_home(struct volume *volume, int64_t now_ms)
{
    struct replication *r = &volume->replication;
    bool uninstalled = r->phase == REPLICATION_CLEANUP && r->primary.id != 0;
    if (uninstalled && r->second_state == COPY_CURRENT) {
        free(r->conversion_error);
        r->conversion_error = str_copy("the node of its primary copy was removed");
        replication_set_phase(r, REPLICATION_ACTIVE);
    } else if (r->phase == REPLICATION_CREATING) {
        int64_t minor = r->minor,
                last_id = r->primary.id > r->second.id ? r->primary.id : r->second.id;
        turn_off(r);
        volume->home_node_id = 0;
        replication_begin(volume, minor, now_ms > last_id ? now_ms : last_id + 1);
    } else if (uninstalled || r->phase == REPLICATION_PREPARING ||
               r->phase == REPLICATION_FILLING) {
        turn_off(r);
    }
}

void replication_distrust(struct volume *volume)
{
    struct replication *r = &volume->replication;
    bool unplaced = r->phase == REPLICATION_CREATING && volume->home_node_id == 0 &&
                    !*str_or_empty(volume->home_name);
    if (r->phase == REPLICATION_OFF || unplaced)
        return;
    clear_copy(&r->primary);
    set_second(r, 0, 0);
    r->move_to = 0;
    replication_set_phase(r, REPLICATION_UNDECIDED);
}

/* --- changes: each returns false, having changed nothing, when it does not fit the row -------- */

static void fall_behind(struct replication *r, int64_t now_ms)
{
    if (r->second_state == COPY_CURRENT && replication_has_data(r))
        r->behind_ms = now_ms;
    r->second_state = COPY_BEHIND;
    r->handover = HANDOVER_NONE;
}

static bool finish_copying(struct volume *volume, int64_t phase_generation)
{
    struct replication *r = &volume->replication;
    bool fills = r->phase == REPLICATION_CREATING || r->phase == REPLICATION_FILLING;
    if (phase_generation != r->phase_generation || (!fills && r->phase != REPLICATION_EMPTYING))
        return false;
    replication_set_phase(r, fills ? REPLICATION_ACTIVE : REPLICATION_CLEANUP);
    return true;
}

static bool begin_last_pass(struct volume *volume, int64_t phase_generation)
{
    struct replication *r = &volume->replication;
    bool fills = r->phase == REPLICATION_PREPARING && r->second_state == COPY_CURRENT;
    bool empties = r->phase == REPLICATION_ACTIVE && r->handover == HANDOVER_NONE;
    if (phase_generation != r->phase_generation || !replication_converts_to(volume) ||
        (!fills && !empties))
        return false;
    replication_set_phase(r, fills ? REPLICATION_FILLING : REPLICATION_EMPTYING);
    return true;
}

/* The tasks go on with the data where it was. */
static bool leave_last_pass(struct replication *r, int64_t phase_generation)
{
    if (phase_generation != r->phase_generation || !replication_is_in_last_pass(r))
        return false;
    replication_set_phase(r, r->phase == REPLICATION_FILLING ? REPLICATION_PREPARING
                                                             : REPLICATION_ACTIVE);
    return true;
}

static bool give_up(struct volume *volume, const struct change_copy *c)
{
    struct replication *r = &volume->replication;
    bool is_ahead = (r->phase == REPLICATION_PREPARING || r->phase == REPLICATION_ACTIVE) &&
                    replication_converts_to(volume) && c->generation == r->phase_generation;
    if (!*str_or_empty(c->report.error) || !(is_ahead || leave_last_pass(r, c->generation)))
        return false;
    if (is_ahead)
        r->phase_generation = r->generation + 1; /* no late change fits the next attempt */
    free(r->conversion_error);
    r->conversion_error = str_printf("%.*s", REPLICATION_ERROR_MAX, c->report.error);
    return true;
}

/* The tasks start again where they were. */
static bool stay(struct replication *r, const struct change_copy *c, int64_t now_ms)
{
    if (r->handover != HANDOVER_PLANNED || !*str_or_empty(c->report.error))
        return false;
    free(r->handover_error);
    r->handover_error = str_printf("%.*s", REPLICATION_ERROR_MAX, c->report.error);
    r->handover_error_ms = now_ms;
    r->handover = HANDOVER_NONE;
    return true;
}

static bool grow(struct replication *r, int64_t bytes)
{
    if (bytes <= r->wanted_bytes || bytes < REPLICATION_MIN_BYTES)
        return false;
    r->wanted_bytes = bytes;
    if (r->size_bytes == 0)
        r->size_bytes = bytes;
    return true;
}

static bool change_by_primary(struct volume *volume, const struct change_copy *c, int64_t now_ms)
{
    struct replication *r = &volume->replication;
    bool fresh = c->generation == r->generation;
    if (c->operation == COPY_OP_ALONE)
        fall_behind(r, now_ms);
    else if (c->operation == COPY_OP_CAUGHT_UP && fresh && r->second_state == COPY_SYNCED &&
             !r->unverified)
        r->second_state = COPY_CURRENT;
    else if (c->operation == COPY_OP_RELEASE && fresh && r->handover == HANDOVER_PLANNED)
        r->handover = HANDOVER_RELEASED;
    else if (c->operation == COPY_OP_BEGIN_FILL && r->phase == REPLICATION_PREPARING)
        replication_set_phase(r, REPLICATION_FILLING);
    else if (c->operation == COPY_OP_COPIED)
        return finish_copying(volume, c->generation);
    else if (c->operation == COPY_OP_GIVE_UP)
        return give_up(volume, c);
    else if (c->operation == COPY_OP_COPIED_AHEAD)
        return begin_last_pass(volume, c->generation);
    else if (c->operation == COPY_OP_COPY_AGAIN)
        return leave_last_pass(r, c->generation);
    else if (c->operation == COPY_OP_STAY)
        return stay(r, c, now_ms);
    else
        return c->operation == COPY_OP_GROW && grow(r, c->number);
    if (r->second_state == COPY_CURRENT) {
        r->forced = r->rebuild = false;
        r->failover_ms = 0;
        r->resync_percent = 0;
    }
    return true;
}

static bool judge_second(struct replication *r, const struct change_copy *c, int64_t now_ms)
{
    if (c->generation != r->generation)
        return false;
    if (c->operation == COPY_OP_VERIFIED) {
        r->unverified = 0;
        r->verified_ms = now_ms;
        r->repaired = r->differs;
        r->differs = false;
        return true;
    }
    fall_behind(r, now_ms);
    r->unverified = r->unverified ? r->unverified : r->generation;
    r->differs |= c->operation == COPY_OP_DIFFERS;
    r->rebuild |= c->operation == COPY_OP_REBUILD;
    return true;
}

static bool note_unclean(struct replication *r, struct volume_copy *copy,
                         const struct change_copy *c, int64_t now_ms)
{
    if (c->generation != r->generation)
        return false;
    if (copy == &r->second)
        fall_behind(r, now_ms);
    r->unverified = r->generation;
    return true;
}

static void set_home(struct volume *volume, int64_t node_id)
{
    volume->home_node_id = node_id;
    free(steal(&volume->home_name));
}

static void promote(struct volume *volume, int64_t now_ms)
{
    struct replication *r = &volume->replication;
    const struct volume_copy old = r->primary;
    int64_t old_node_id = volume->home_node_id;
    r->failover_ms = r->handover == HANDOVER_FAILOVER || old.failed ? now_ms : 0;
    free(steal(&r->handover_error));
    r->primary = r->second;
    r->second = old;
    set_home(volume, r->second_node_id);
    r->second_node_id = old_node_id;
    fall_behind(r, now_ms);
    if (old_node_id == 0)
        set_second(r, 0, 0);
}

static bool change_by_second(struct volume *volume, const struct change_copy *c, int64_t now_ms)
{
    struct replication *r = &volume->replication;
    bool fresh = c->generation == r->generation;
    bool invited = r->handover == HANDOVER_RELEASED || r->handover == HANDOVER_FAILOVER;
    if (c->operation == COPY_OP_STALE)
        fall_behind(r, now_ms);
    else if (c->operation == COPY_OP_SYNCED && fresh && r->second_state == COPY_BEHIND)
        r->second_state = COPY_SYNCED;
    else if (c->operation == COPY_OP_PROMOTE && fresh && invited && r->second_state == COPY_CURRENT)
        promote(volume, now_ms);
    else
        return false;
    if (c->operation == COPY_OP_STALE && c->number != 0)
        r->behind_ms = 0;
    /* An empty copy gets every block, so there is nothing to compare. */
    if (c->operation == COPY_OP_STALE && c->number != 0 && fresh) {
        r->unverified = 0;
        r->differs = r->rebuild = r->second.rolled_back = false;
    }
    return true;
}

static bool hand_over(struct replication *r, int64_t handover)
{
    bool ready = r->phase == REPLICATION_ACTIVE && r->second_state == COPY_CURRENT;
    bool begins = handover == HANDOVER_PLANNED || handover == HANDOVER_FAILOVER;
    if (begins ? !ready : handover != HANDOVER_NONE)
        return false;
    r->handover = (enum handover)handover;
    return true;
}

static bool assign(struct volume *volume, int64_t node_id, int64_t now_ms)
{
    struct replication *r = &volume->replication;
    int64_t last = r->primary.id > r->second.id ? r->primary.id : r->second.id;
    if (node_id < 0 || node_id == volume->home_node_id || r->primary.id == 0)
        return false;
    set_second(r, node_id, node_id == 0 ? 0 : now_ms > last ? now_ms : last + 1);
    r->handover = HANDOVER_NONE;
    return true;
}

static bool change_by_leader(struct volume *volume, const struct change_copy *c, int64_t now_ms)
{
    struct replication *r = &volume->replication;
    if (c->generation != r->generation)
        return false;
    if (c->operation == COPY_OP_ASSIGN)
        return assign(volume, c->number, now_ms);
    if (c->operation == COPY_OP_HANDOVER)
        return hand_over(r, c->number);
    if (c->operation == COPY_OP_MOVED) {
        if (c->number != 0)
            free(steal(&r->handover_error));
        r->move_to = 0;
        return true;
    }
    /* DRBD may resync the new part, so step 4 applies. */
    r->size_bytes = r->wanted_bytes;
    fall_behind(r, now_ms);
    return true;
}

/* The other copy may have newer data. It leaves the row, so that no resync overwrites it. */
static bool force(struct volume *volume, const struct change_copy *c)
{
    struct replication *r = &volume->replication;
    bool is_second = c->node_id == r->second_node_id && c->copy_id == r->second.id;
    bool is_old_primary =
        c->node_id == volume->home_node_id && c->copy_id == r->primary.id && r->primary.rolled_back;
    bool orphaned = replication_has_data(r) && volume->home_node_id == 0;
    if (c->generation != r->generation ||
        !(r->phase == REPLICATION_UNDECIDED ||
          (replication_has_data(r) && (is_second || is_old_primary)) ||
          (orphaned && c->copy_id == 0)))
        return false;
    set_home(volume, c->node_id);
    if (c->copy_id == 0) {
        turn_off(r);
        return true;
    }
    clear_copy(&r->primary);
    r->primary = (struct volume_copy){.id = c->copy_id, .reserved_bytes = c->number};
    set_second(r, 0, 0);
    r->size_bytes = r->wanted_bytes = c->number;
    r->move_to = 0;
    r->failover_ms = 0;
    r->forced = true;
    replication_set_phase(r, REPLICATION_ACTIVE);
    return true;
}

static bool drop(struct replication *r, struct volume_copy *copy)
{
    if (r->phase != REPLICATION_CLEANUP && r->phase != REPLICATION_REMOVING)
        return false;
    if (copy == &r->second)
        set_second(r, 0, 0);
    else
        clear_copy(copy);
    if (r->phase == REPLICATION_CLEANUP && r->primary.id == 0 && r->second.id == 0)
        turn_off(r);
    return true;
}

static void take_report(struct replication *r, struct volume_copy *copy,
                        const struct change_copy *c)
{
    free(copy->error);
    copy->error = str_printf("%.*s", REPLICATION_ERROR_MAX, str_or_empty(c->report.error));
    copy->reserved_bytes = c->report.reserved_bytes;
    copy->failed = c->report.failed;
    copy->mounted = c->report.mounted;
    copy->incomplete = c->report.incomplete;
    copy->rolled_back = c->report.rolled_back;
    copy->copied_percent = c->report.copied_percent;
    if (copy == &r->primary && r->second_state != COPY_CURRENT)
        r->resync_percent = c->number;
}

static struct volume_copy *copy_of_sender(struct volume *volume, const struct change_copy *c)
{
    struct replication *r = &volume->replication;
    if (c->copy_id != 0 && c->node_id == volume->home_node_id && c->copy_id == r->primary.id)
        return &r->primary;
    if (c->copy_id != 0 && c->node_id == r->second_node_id && c->copy_id == r->second.id)
        return &r->second;
    return NULL;
}

/* A machine that was resumed from a snapshot with its memory acts on an old row. */
static bool is_from_the_past(const struct volume_copy *copy, const struct change_copy *c)
{
    return c->operation == COPY_OP_ALONE && c->report.stamp < copy->stamp;
}

int replication_change(struct volume *volume, const struct change_copy *change, int64_t now_ms,
                       struct err *err)
{
    struct replication *r = &volume->replication;
    struct volume_copy *copy = copy_of_sender(volume, change);
    bool done = false;
    switch (change->operation) {
    case COPY_OP_ALONE:
    case COPY_OP_CAUGHT_UP:
    case COPY_OP_RELEASE:
    case COPY_OP_GROW:
    case COPY_OP_BEGIN_FILL:
    case COPY_OP_COPIED:
    case COPY_OP_GIVE_UP:
    case COPY_OP_STAY:
    case COPY_OP_COPIED_AHEAD:
    case COPY_OP_COPY_AGAIN:
        done = copy == &r->primary && !is_from_the_past(copy, change) &&
               change_by_primary(volume, change, now_ms);
        break;
    case COPY_OP_STALE:
    case COPY_OP_SYNCED:
    case COPY_OP_PROMOTE:
        done = copy == &r->second && change_by_second(volume, change, now_ms);
        break;
    case COPY_OP_REPORT:
        if (!copy)
            break;
        take_report(r, copy, change);
        return 0;
    case COPY_OP_STAMP:
        if (!copy || change->report.stamp < copy->stamp || change->report.stamp == INT64_MAX)
            break;
        copy->stamp = change->report.stamp;
        return 0;
    case COPY_OP_UNCLEAN:
        done = copy && note_unclean(r, copy, change, now_ms);
        break;
    case COPY_OP_DIFFERS:
    case COPY_OP_VERIFIED:
    case COPY_OP_REBUILD:
        done = copy == &r->primary && judge_second(r, change, now_ms);
        break;
    case COPY_OP_DROPPED:
        done = copy && drop(r, copy);
        break;
    case COPY_OP_ASSIGN:
    case COPY_OP_HANDOVER:
    case COPY_OP_GROWN:
    case COPY_OP_MOVED:
        done = volume_is_replicated(volume) && change_by_leader(volume, change, now_ms);
        break;
    case COPY_OP_FORCE:
        done = force(volume, change);
        break;
    }
    if (!done)
        return err_set(
            err, ERR_CONFLICT,
            "the copies of volume %.130s changed in the meantime, so this change was not applied",
            str_or_empty(volume->name));
    r->generation++;
    return 0;
}
