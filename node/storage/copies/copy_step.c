/* SPDX-License-Identifier: Apache-2.0 */
#include "node/storage/copies/copy_step.h"

#include <sys/param.h>

enum {
    SLICE_BYTES = 128 << 20,
    URGENT_SLICES = 20, /* at most, since DRBD begins each one slowly */
};

static bool is_ending(const struct replication *r)
{
    return r->phase == REPLICATION_CLEANUP || r->phase == REPLICATION_REMOVING;
}

static bool is_in_sync(const struct drbd_status *drbd)
{
    return drbd->link == DRBD_CONNECTED && drbd->disk == DRBD_UP_TO_DATE &&
           drbd->peer_disk == DRBD_UP_TO_DATE && !drbd->frozen;
}

static enum copy_step end_copy(const struct replication *r, const struct copy_facts *f)
{
    const bool was_emptied = f->copies_ahead && f->role == COPY_ROLE_PRIMARY &&
                             r->phase == REPLICATION_CLEANUP && !r->unfilled;
    if (f->attached)
        return COPY_STEP_TEAR_DOWN;
    if (f->files_busy || f->has_ahead)
        return COPY_STEP_NONE;
    if (!f->has_image)
        return COPY_STEP_DROPPED;
    return was_emptied ? COPY_STEP_SET_ASIDE : COPY_STEP_DELETE;
}

/* --- stamps: steps 7 and 8 of the safety argument --------------------------------------------- */

const struct volume_copy *copy_step_own_row(const struct replication *r,
                                            const struct copy_facts *facts)
{
    return facts->role == COPY_ROLE_PRIMARY ? &r->primary : &r->second;
}

bool copy_step_is_rolled_back(const struct replication *r, const struct copy_facts *facts)
{
    bool has_files = replication_has_data(r) ||
                     (r->phase == REPLICATION_CLEANUP && r->second_state == COPY_CURRENT);
    return has_files && facts->has_image &&
           facts->stamp.number < copy_step_own_row(r, facts)->stamp;
}

static enum copy_step attach(const struct replication *r, const struct copy_facts *f)
{
    const int64_t committed = copy_step_own_row(r, f)->stamp;
    if (!f->uses_stamps)
        return COPY_STEP_ATTACH;
    if (f->memory.opened && !f->stamp.sealed)
        return f->stamp.number > committed ? COPY_STEP_STAMP : COPY_STEP_ATTACH;
    bool is_clean = f->stamp.sealed && f->stamp.number >= committed;
    return is_clean || f->memory.unclean ? COPY_STEP_WRITE_STAMP : COPY_STEP_UNCLEAN;
}

/* --- either copy ------------------------------------------------------------------------------ */

/* Until the disk is attached and of the row's size. */
static enum copy_step set_up(const struct replication *r, const struct copy_facts *f)
{
    if (f->attached && (f->drbd.disk == DRBD_DISKLESS || !f->has_image))
        return COPY_STEP_TEAR_DOWN;
    if (!f->has_image)
        return COPY_STEP_CREATE;
    if (f->image_bytes < r->size_bytes)
        return COPY_STEP_EXTEND;
    return f->attached ? COPY_STEP_NONE : attach(r, f);
}

static enum copy_step maintain(const struct replication *r, const struct copy_facts *f)
{
    if (f->uses_stamps && f->stamp.number > copy_step_own_row(r, f)->stamp)
        return COPY_STEP_STAMP;
    if (f->uses_stamps && f->stamp_due)
        return COPY_STEP_WRITE_STAMP;
    return f->reserved_bytes < r->wanted_bytes ? COPY_STEP_RESERVE : COPY_STEP_NONE;
}

/* --- the primary ------------------------------------------------------------------------------ */

/* Both disks are new, and hold nothing but zeros. */
static enum copy_step initialize(const struct copy_facts *f)
{
    if (!f->has_peer)
        return COPY_STEP_NONE;
    if (f->drbd.link == DRBD_STANDALONE)
        return COPY_STEP_CONNECT;
    if (!f->peer_matches)
        return COPY_STEP_DISCONNECT;
    bool both_new = f->drbd.link == DRBD_CONNECTED && f->drbd.peer_disk == DRBD_INCONSISTENT;
    return both_new ? COPY_STEP_SKIP_SYNC : COPY_STEP_NONE;
}

static enum copy_step take_over(const struct replication *r, const struct copy_facts *f)
{
    if (r->handover == HANDOVER_PLANNED)
        return COPY_STEP_RELEASE;
    if (r->handover == HANDOVER_RELEASED || r->size_bytes == 0)
        return COPY_STEP_NONE;
    if ((!f->has_image && replication_has_data(r)) || copy_step_is_rolled_back(r, f))
        return COPY_STEP_FAIL;
    if (replication_doubts_primary(r))
        return COPY_STEP_NONE;
    enum copy_step step = set_up(r, f);
    if (step != COPY_STEP_NONE || f->drbd.disk == DRBD_UNKNOWN)
        return step;
    if (f->drbd.disk == DRBD_INCONSISTENT)
        return replication_has_data(r) ? COPY_STEP_FAIL : initialize(f);
    if (f->drbd.disk == DRBD_OUTDATED && !r->forced)
        return COPY_STEP_FAIL;
    /* After a canceled handover. The peer may have lost its write cache meanwhile, and DRBD only
     * resyncs it from a node that became the primary without it. */
    if (!f->permit && replication_has_data(r) && f->drbd.link != DRBD_STANDALONE)
        return COPY_STEP_DISCONNECT;
    return f->permit ? COPY_STEP_PRIMARY : COPY_STEP_ALONE;
}

/* Whatever may leave the second copy behind is done with the permit. */
static enum copy_step with_permit(enum copy_step step, const struct copy_facts *f)
{
    return f->permit ? step : COPY_STEP_ALONE;
}

/* Connecting begins a resync, which overwrites the second copy: step 6 of the safety argument. */
static bool may_connect(const struct replication *r, const struct copy_facts *f)
{
    return f->has_peer && (replication_has_data(r) ? f->mounted : f->peer_up);
}

static enum copy_step compare(const struct replication *r, const struct copy_facts *f)
{
    if (!f->uses_stamps || r->second_state == COPY_BEHIND || !is_in_sync(&f->drbd) ||
        f->drbd.verifying)
        return COPY_STEP_NONE;
    if (f->memory.comparison.done_bytes >= r->size_bytes)
        return COPY_STEP_VERIFIED;
    return r->unverified || f->slice_due ? COPY_STEP_VERIFY : COPY_STEP_NONE;
}

static enum copy_step keep_second(const struct replication *r, const struct copy_facts *f)
{
    const struct drbd_status *drbd = &f->drbd;
    bool linked = drbd->link >= DRBD_RESYNCING;
    /* Blocks that differ, or that a resync failed to write, are sent at the next connection. */
    bool incomplete = is_in_sync(drbd) && drbd->out_of_sync_kib > 0 && !drbd->verifying;
    bool delays_growth = drbd->verifying && drbd->bytes < r->size_bytes;
    if ((r->second_state == COPY_CURRENT && !is_in_sync(drbd)) ||
        (r->second_state == COPY_SYNCED && !linked))
        return COPY_STEP_ALONE;
    if (f->memory.comparison.differs)
        return COPY_STEP_DIFFERS;
    if (r->second.rolled_back && !r->rebuild && f->mounted && !linked)
        return COPY_STEP_REBUILD;
    if (drbd->link != DRBD_STANDALONE && (!f->peer_matches || incomplete || delays_growth))
        return with_permit(COPY_STEP_DISCONNECT, f);
    if (drbd->link == DRBD_STANDALONE && may_connect(r, f))
        return with_permit(COPY_STEP_CONNECT, f);
    if (f->image_bytes < r->size_bytes)
        return COPY_STEP_EXTEND;
    bool synced = r->second_state == COPY_SYNCED && is_in_sync(drbd);
    if (drbd->bytes < r->size_bytes && synced)
        return COPY_STEP_RESIZE;
    if (drbd->bytes < r->size_bytes && !linked)
        return with_permit(COPY_STEP_RESIZE, f);
    if (synced && !r->unverified)
        return f->permit ? COPY_STEP_REVOKE : COPY_STEP_CAUGHT_UP;
    if (r->phase == REPLICATION_PREPARING && r->second_state == COPY_CURRENT && !f->copies_ahead &&
        !(r->conversion_error && *r->conversion_error))
        return COPY_STEP_BEGIN_FILL;
    enum copy_step step = compare(r, f);
    return step != COPY_STEP_NONE ? step : maintain(r, f);
}

static enum copy_step next_of_primary(const struct replication *r, const struct copy_facts *f)
{
    if (f->attached && copy_step_is_rolled_back(r, f))
        return COPY_STEP_TEAR_DOWN;
    if (is_ending(r))
        return copy_step_is_rolled_back(r, f) ? COPY_STEP_FAIL : end_copy(r, f);
    if (!f->drbd.primary)
        return take_over(r, f);
    bool sound = f->drbd.disk == DRBD_UP_TO_DATE && f->has_image;
    if (f->drbd.frozen && sound)
        return with_permit(COPY_STEP_RESUME, f);
    if (r->handover == HANDOVER_PLANNED && f->held && sound && !f->files_busy)
        return COPY_STEP_STAY;
    if (r->handover == HANDOVER_PLANNED && !f->mounted && !f->files_busy)
        return COPY_STEP_SECONDARY;
    return sound ? keep_second(r, f) : COPY_STEP_FAIL;
}

/* --- the second copy -------------------------------------------------------------------------- */

static enum copy_step answer_handover(const struct replication *r, const struct copy_facts *f)
{
    /* While the link is up, the primary's machine runs, and its daemon is probably restarting. */
    bool waits = f->drbd.link >= DRBD_RESYNCING && !f->peer_overdue;
    /* In a planned switch too: an old primary that has crashed would resync this copy. */
    if (f->drbd.link != DRBD_STANDALONE)
        return waits && r->handover == HANDOVER_FAILOVER ? COPY_STEP_NONE : COPY_STEP_DISCONNECT;
    return f->memory.flushed_generation == r->generation ? COPY_STEP_PROMOTE : COPY_STEP_FLUSH;
}

static enum copy_step join_primary(const struct replication *r, const struct copy_facts *f)
{
    enum copy_step step = set_up(r, f);
    if (step != COPY_STEP_NONE || !f->peer_up)
        return step;
    if (f->drbd.link == DRBD_STANDALONE)
        return COPY_STEP_CONNECT;
    return f->peer_matches ? COPY_STEP_NONE : COPY_STEP_DISCONNECT;
}

static enum copy_step next_of_second(const struct replication *r, const struct copy_facts *f)
{
    if (f->drbd.primary || (f->attached && copy_step_is_rolled_back(r, f)))
        return COPY_STEP_TEAR_DOWN;
    if (f->permit)
        return COPY_STEP_REVOKE;
    if (is_ending(r))
        return r->phase == REPLICATION_REMOVING || r->primary.id == 0 ? end_copy(r, f)
                                                                      : COPY_STEP_NONE;
    if (r->size_bytes == 0)
        return COPY_STEP_NONE;
    bool up_to_date = f->has_image && f->drbd.disk == DRBD_UP_TO_DATE;
    if ((r->second_state != COPY_BEHIND && !up_to_date) ||
        (!f->has_image && (r->behind_ms > 0 || r->unverified)))
        return COPY_STEP_STALE;
    if (copy_step_is_rolled_back(r, f))
        return r->rebuild && f->peer_up && !r->primary.failed ? COPY_STEP_DELETE : COPY_STEP_NONE;
    if (r->handover == HANDOVER_FAILOVER || r->handover == HANDOVER_RELEASED)
        return answer_handover(r, f);
    enum copy_step step = join_primary(r, f);
    if (step != COPY_STEP_NONE)
        return f->memory.stale ? step : COPY_STEP_STALE;
    if (r->second_state == COPY_BEHIND && is_in_sync(&f->drbd) && f->peer_matches)
        return COPY_STEP_SYNCED;
    return maintain(r, f);
}

/* --- the file system -------------------------------------------------------------------------- */

/* A conversion that cannot go on lets its tasks run, whatever has happened to the device. */
static enum copy_step leave_conversion(const struct replication *r, const struct copy_facts *f)
{
    const bool is_last = replication_is_in_last_pass(r);
    const bool is_sound = f->role == COPY_ROLE_PRIMARY && f->drbd.primary &&
                          f->drbd.disk == DRBD_UP_TO_DATE && r->handover == HANDOVER_NONE;
    if (f->has_ahead && !(is_sound && !is_ending(r) && (is_last || f->converts)))
        return COPY_STEP_DISCARD;
    if (f->role != COPY_ROLE_PRIMARY || !f->copies_ahead || is_ending(r) ||
        (is_last && f->memory.copied_generation == r->phase_generation))
        return COPY_STEP_NONE;
    if (f->copying_fails && (is_last || f->converts))
        return COPY_STEP_GIVE_UP;
    return is_last && !f->has_ahead ? COPY_STEP_COPY_AGAIN : COPY_STEP_NONE;
}

/* In other phases, the target may be complete, and the only place with the data. */
static bool has_leftovers(const struct replication *r, const struct copy_facts *f)
{
    return f->has_target && !f->has_ahead && f->role != COPY_ROLE_NONE &&
           (r->phase == REPLICATION_PREPARING || r->phase == REPLICATION_ACTIVE);
}

/* Returns @otherwise while there is nothing to do. */
static enum copy_step copy_ahead(const struct replication *r, const struct copy_facts *f,
                                 enum copy_step otherwise)
{
    if (has_leftovers(r, f))
        return COPY_STEP_DISCARD;
    if (!f->converts || r->handover != HANDOVER_NONE || f->drbd.disk != DRBD_UP_TO_DATE ||
        (r->phase == REPLICATION_PREPARING && r->second_state != COPY_CURRENT))
        return otherwise;
    if (!f->caught_up)
        return COPY_STEP_COPY_AHEAD;
    return f->may_stop ? COPY_STEP_COPIED_AHEAD : otherwise;
}

static enum copy_step copy_files(const struct replication *r, const struct copy_facts *f,
                                 enum copy_step step)
{
    if (f->memory.copied_generation == r->phase_generation)
        return COPY_STEP_COPIED;
    if (f->copying_fails && r->phase != REPLICATION_CREATING)
        return COPY_STEP_GIVE_UP;
    return f->in_use ? COPY_STEP_NONE : step;
}

static enum copy_step next_of_files(const struct replication *r, const struct copy_facts *f)
{
    const enum copy_step leaving = leave_conversion(r, f);
    if (leaving != COPY_STEP_NONE)
        return leaving;
    if (f->role != COPY_ROLE_PRIMARY || is_ending(r))
        return has_leftovers(r, f) ? COPY_STEP_DISCARD : COPY_STEP_NONE;
    if (r->size_bytes == 0)
        return f->needed_bytes > 0 ? COPY_STEP_GROW : COPY_STEP_MEASURE;
    if (!f->drbd.primary || f->drbd.frozen)
        return COPY_STEP_NONE;
    if (r->phase == REPLICATION_CREATING || r->phase == REPLICATION_FILLING)
        return copy_files(r, f, COPY_STEP_FILL);
    if (!replication_has_data(r))
        return copy_ahead(r, f, COPY_STEP_NONE);
    if (r->handover == HANDOVER_PLANNED)
        return f->mounted && !f->in_use ? COPY_STEP_UNMOUNT : COPY_STEP_NONE;
    if (!f->mounted)
        return COPY_STEP_MOUNT;
    if (r->phase == REPLICATION_EMPTYING)
        return copy_files(r, f, COPY_STEP_COPY_OUT);
    if (f->needed_bytes > r->wanted_bytes)
        return COPY_STEP_GROW;
    return f->survey_due ? COPY_STEP_SURVEY : copy_ahead(r, f, COPY_STEP_SURVEY);
}

enum copy_step copy_step_next(enum copy_lane lane, const struct replication *r,
                              const struct copy_facts *facts)
{
    if (lane == COPY_LANE_FILES)
        return next_of_files(r, facts);
    if (facts->role == COPY_ROLE_PRIMARY)
        return next_of_primary(r, facts);
    if (facts->role == COPY_ROLE_SECOND)
        return next_of_second(r, facts);
    if (facts->attached)
        return COPY_STEP_TEAR_DOWN;
    bool kept = r->phase == REPLICATION_UNDECIDED || facts->files_busy || facts->has_ahead;
    return facts->has_image && !kept ? COPY_STEP_SET_ASIDE : COPY_STEP_NONE;
}

/* --- before and after a step ------------------------------------------------------------------ */

void copy_step_observe(const struct replication *r, struct copy_facts *facts)
{
    const struct drbd_status *drbd = &facts->drbd;
    struct copy_comparison *c = &facts->memory.comparison;
    facts->memory.opened |= facts->attached;
    if (c->unverified != r->unverified || c->verified_ms != r->verified_ms ||
        c->second_id != r->second.id)
        *c = (struct copy_comparison){
            .unverified = r->unverified, .verified_ms = r->verified_ms, .second_id = r->second.id};
    /* A slice may also have ended while no daemon ran. */
    bool was_compared = c->running || drbd->verifying || r->second_state == COPY_CURRENT;
    c->differs |= was_compared && is_in_sync(drbd) && drbd->out_of_sync_kib > 0;
    c->differs &= facts->uses_stamps && !r->differs;
    if (!c->running || drbd->verifying)
        return;
    /* DRBD does not say whether it got to the end, and may have reconnected between two polls. */
    if (is_in_sync(drbd) && (drbd->read_kib - c->read_kib) * 1024 >= c->slice_end - c->done_bytes)
        c->done_bytes = c->slice_end;
    c->running = false;
}

bool copy_step_change(enum copy_step step, const struct replication *r,
                      const struct copy_facts *facts, struct change_copy *ret)
{
    static const enum copy_operation operations[] = {
        [COPY_STEP_ALONE] = COPY_OP_ALONE,
        [COPY_STEP_CAUGHT_UP] = COPY_OP_CAUGHT_UP,
        [COPY_STEP_RELEASE] = COPY_OP_RELEASE,
        [COPY_STEP_GROW] = COPY_OP_GROW,
        [COPY_STEP_BEGIN_FILL] = COPY_OP_BEGIN_FILL,
        [COPY_STEP_COPIED] = COPY_OP_COPIED,
        [COPY_STEP_GIVE_UP] = COPY_OP_GIVE_UP,
        [COPY_STEP_STALE] = COPY_OP_STALE,
        [COPY_STEP_SYNCED] = COPY_OP_SYNCED,
        [COPY_STEP_PROMOTE] = COPY_OP_PROMOTE,
        [COPY_STEP_DROPPED] = COPY_OP_DROPPED,
        [COPY_STEP_STAY] = COPY_OP_STAY,
        [COPY_STEP_STAMP] = COPY_OP_STAMP,
        [COPY_STEP_UNCLEAN] = COPY_OP_UNCLEAN,
        [COPY_STEP_DIFFERS] = COPY_OP_DIFFERS,
        [COPY_STEP_VERIFIED] = COPY_OP_VERIFIED,
        [COPY_STEP_REBUILD] = COPY_OP_REBUILD,
        [COPY_STEP_COPIED_AHEAD] = COPY_OP_COPIED_AHEAD,
        [COPY_STEP_COPY_AGAIN] = COPY_OP_COPY_AGAIN};
    if (step < COPY_STEP_ALONE || step > COPY_STEP_DROPPED)
        return false;
    ret->operation = operations[step];
    ret->report.stamp = facts->uses_stamps ? facts->stamp.number : 0;
    bool of_phase = step >= COPY_STEP_COPIED_AHEAD && step <= COPY_STEP_GIVE_UP;
    ret->generation = of_phase ? r->phase_generation : r->generation;
    ret->number =
        step == COPY_STEP_GROW ? facts->needed_bytes : step == COPY_STEP_STALE && !facts->has_image;
    return true;
}

const char *copy_step_name(enum copy_step step)
{
    static const char *const names[] = {
        [COPY_STEP_NONE] = "waiting",
        [COPY_STEP_FAIL] = "the copy cannot be used",
        [COPY_STEP_ALONE] = "asking to write without the second copy",
        [COPY_STEP_CAUGHT_UP] = "the second copy has caught up",
        [COPY_STEP_RELEASE] = "handing over to the second copy",
        [COPY_STEP_GROW] = "asking for space",
        [COPY_STEP_BEGIN_FILL] = "stopping its tasks to convert it",
        [COPY_STEP_COPIED_AHEAD] = "stopping its tasks for the last changes",
        [COPY_STEP_COPY_AGAIN] = "starting the conversion again",
        [COPY_STEP_COPIED] = "the files are copied",
        [COPY_STEP_GIVE_UP] = "giving up the conversion",
        [COPY_STEP_STAY] = "giving up the handover",
        [COPY_STEP_STALE] = "marking this copy as behind",
        [COPY_STEP_SYNCED] = "this copy has caught up",
        [COPY_STEP_PROMOTE] = "asking to become the primary",
        [COPY_STEP_STAMP] = "reporting its stamp",
        [COPY_STEP_UNCLEAN] = "this copy was not shut down cleanly",
        [COPY_STEP_DIFFERS] = "the copies differ",
        [COPY_STEP_VERIFIED] = "the copies are equal",
        [COPY_STEP_REBUILD] = "asking to rebuild the second copy",
        [COPY_STEP_DROPPED] = "the copy is deleted",
        [COPY_STEP_CREATE] = "creating the copy",
        [COPY_STEP_RESERVE] = "reserving space",
        [COPY_STEP_EXTEND] = "extending the copy",
        [COPY_STEP_WRITE_STAMP] = "raising its stamp",
        [COPY_STEP_ATTACH] = "attaching the copy",
        [COPY_STEP_CONNECT] = "connecting to the other copy",
        [COPY_STEP_DISCONNECT] = "disconnecting from the other copy",
        [COPY_STEP_SKIP_SYNC] = "initializing both copies",
        [COPY_STEP_REVOKE] = "writing to both copies again",
        [COPY_STEP_PRIMARY] = "becoming the primary",
        [COPY_STEP_SECONDARY] = "becoming the second copy",
        [COPY_STEP_RESUME] = "resuming writes",
        [COPY_STEP_RESIZE] = "resizing the device",
        [COPY_STEP_VERIFY] = "comparing the copies",
        [COPY_STEP_FLUSH] = "flushing the copy",
        [COPY_STEP_TEAR_DOWN] = "removing the device",
        [COPY_STEP_DELETE] = "deleting the copy",
        [COPY_STEP_SET_ASIDE] = "keeping an old copy as a separate volume",
        [COPY_STEP_MEASURE] = "measuring",
        [COPY_STEP_COPY_AHEAD] = "copying the files ahead",
        [COPY_STEP_DISCARD] = "discarding the files that were copied ahead",
        [COPY_STEP_FILL] = "filling the file system",
        [COPY_STEP_MOUNT] = "mounting",
        [COPY_STEP_UNMOUNT] = "unmounting",
        [COPY_STEP_COPY_OUT] = "copying the files out",
        [COPY_STEP_SURVEY] = "checking the free space",
    };
    return names[step];
}

void copy_step_begin(enum copy_step step, struct copy_facts *facts)
{
    struct copy_comparison *c = &facts->memory.comparison;
    if (step == COPY_STEP_SYNCED)
        facts->memory.stale = false;
    if (step != COPY_STEP_VERIFY)
        return;
    int64_t slices = c->unverified ? facts->drbd.bytes / SLICE_BYTES / URGENT_SLICES + 2 : 1;
    c->slice_end = MIN(c->done_bytes + slices * SLICE_BYTES, facts->drbd.bytes);
    c->read_kib = facts->drbd.read_kib;
}

bool copy_step_succeeded(enum copy_step step, const struct replication *r,
                         struct copy_memory *memory)
{
    if (step == COPY_STEP_STALE)
        memory->stale = true;
    else if (step == COPY_STEP_UNCLEAN)
        memory->unclean = true;
    else if (step == COPY_STEP_WRITE_STAMP || step == COPY_STEP_CREATE)
        memory->opened = true;
    else if (step == COPY_STEP_VERIFY)
        memory->comparison.running = true;
    else if (step == COPY_STEP_FLUSH)
        memory->flushed_generation = r->generation;
    else if (step == COPY_STEP_FILL || step == COPY_STEP_COPY_OUT)
        memory->copied_generation = r->phase_generation;
    return step == COPY_STEP_ALONE || step == COPY_STEP_PROMOTE;
}
