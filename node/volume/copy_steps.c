/* SPDX-License-Identifier: Apache-2.0 */
#include "node/volume/copy_steps.h"

static bool is_ending(const struct replication *r)
{
    return r->phase == REPLICATION_CLEANUP || r->phase == REPLICATION_REMOVING;
}

static bool is_in_sync(const struct drbd_status *drbd)
{
    return drbd->link == DRBD_CONNECTED && drbd->disk == DRBD_UP_TO_DATE &&
           drbd->peer_disk == DRBD_UP_TO_DATE && !drbd->frozen;
}

static enum copy_step end_copy(const struct copy_facts *f)
{
    if (f->attached)
        return COPY_STEP_TEAR_DOWN;
    if (f->files_busy)
        return COPY_STEP_NONE;
    return f->has_image ? COPY_STEP_DELETE : COPY_STEP_DROPPED;
}

/* Until the disk is attached and of the row's size. */
static enum copy_step set_up(const struct replication *r, const struct copy_facts *f)
{
    if (f->attached && (f->drbd.disk == DRBD_DISKLESS || !f->has_image))
        return COPY_STEP_TEAR_DOWN;
    if (!f->has_image)
        return COPY_STEP_CREATE;
    if (f->image_bytes < r->size_bytes)
        return COPY_STEP_EXTEND;
    return f->attached ? COPY_STEP_NONE : COPY_STEP_ATTACH;
}

static enum copy_step reserve(const struct replication *r, const struct copy_facts *f)
{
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
    if (!f->has_image && replication_has_data(r))
        return COPY_STEP_FAIL;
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

static enum copy_step keep_second(const struct replication *r, const struct copy_facts *f)
{
    const struct drbd_status *drbd = &f->drbd;
    bool linked = drbd->link >= DRBD_RESYNCING;
    /* Blocks that a resync failed to write are only tried again at the next connection. */
    bool incomplete = is_in_sync(drbd) && drbd->out_of_sync_kib > 0;
    if (r->second_state == COPY_CURRENT && !is_in_sync(drbd))
        return COPY_STEP_ALONE;
    if (drbd->link != DRBD_STANDALONE && (!f->peer_matches || incomplete))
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
    if (synced)
        return f->permit ? COPY_STEP_REVOKE : COPY_STEP_CAUGHT_UP;
    if (r->phase == REPLICATION_PREPARING && r->second_state == COPY_CURRENT &&
        !(r->conversion_error && *r->conversion_error))
        return COPY_STEP_BEGIN_FILL;
    return reserve(r, f);
}

static enum copy_step next_of_primary(const struct replication *r, const struct copy_facts *f)
{
    if (is_ending(r))
        return end_copy(f);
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
    if (f->drbd.primary)
        return COPY_STEP_TEAR_DOWN;
    if (f->permit)
        return COPY_STEP_REVOKE;
    if (is_ending(r))
        return r->phase == REPLICATION_REMOVING || r->primary.id == 0 ? end_copy(f)
                                                                      : COPY_STEP_NONE;
    if (r->size_bytes == 0)
        return COPY_STEP_NONE;
    bool up_to_date = f->has_image && f->drbd.disk == DRBD_UP_TO_DATE;
    if ((r->second_state != COPY_BEHIND && !up_to_date) || (!f->has_image && r->behind_ms > 0))
        return COPY_STEP_STALE;
    if (r->handover == HANDOVER_FAILOVER || r->handover == HANDOVER_RELEASED)
        return answer_handover(r, f);
    enum copy_step step = join_primary(r, f);
    if (step != COPY_STEP_NONE)
        return f->memory.stale ? step : COPY_STEP_STALE;
    if (r->second_state == COPY_BEHIND && is_in_sync(&f->drbd) && f->peer_matches)
        return COPY_STEP_SYNCED;
    return reserve(r, f);
}

/* --- the file system -------------------------------------------------------------------------- */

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
    if (f->role != COPY_ROLE_PRIMARY || is_ending(r))
        return COPY_STEP_NONE;
    if (r->size_bytes == 0)
        return f->needed_bytes > 0 ? COPY_STEP_GROW : COPY_STEP_MEASURE;
    if (!f->drbd.primary || f->drbd.frozen)
        return COPY_STEP_NONE;
    if (r->phase == REPLICATION_CREATING || r->phase == REPLICATION_FILLING)
        return copy_files(r, f, COPY_STEP_FILL);
    if (!replication_has_data(r))
        return COPY_STEP_NONE;
    if (r->handover == HANDOVER_PLANNED)
        return f->mounted && !f->in_use ? COPY_STEP_UNMOUNT : COPY_STEP_NONE;
    if (!f->mounted)
        return COPY_STEP_MOUNT;
    if (r->phase == REPLICATION_EMPTYING)
        return copy_files(r, f, COPY_STEP_COPY_OUT);
    return f->needed_bytes > r->wanted_bytes ? COPY_STEP_GROW : COPY_STEP_SURVEY;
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
    bool kept = r->phase == REPLICATION_UNDECIDED || facts->files_busy;
    return facts->has_image && !kept ? COPY_STEP_SET_ASIDE : COPY_STEP_NONE;
}

/* --- before and after a step ------------------------------------------------------------------ */

bool copy_step_change(enum copy_step step, const struct replication *r,
                      const struct copy_facts *facts, struct change_copy *ret)
{
    static const enum copy_operation operations[] = {
        [COPY_STEP_ALONE] = COPY_OP_ALONE,           [COPY_STEP_CAUGHT_UP] = COPY_OP_CAUGHT_UP,
        [COPY_STEP_RELEASE] = COPY_OP_RELEASE,       [COPY_STEP_GROW] = COPY_OP_GROW,
        [COPY_STEP_BEGIN_FILL] = COPY_OP_BEGIN_FILL, [COPY_STEP_COPIED] = COPY_OP_COPIED,
        [COPY_STEP_GIVE_UP] = COPY_OP_GIVE_UP,       [COPY_STEP_STALE] = COPY_OP_STALE,
        [COPY_STEP_SYNCED] = COPY_OP_SYNCED,         [COPY_STEP_PROMOTE] = COPY_OP_PROMOTE,
        [COPY_STEP_DROPPED] = COPY_OP_DROPPED,       [COPY_STEP_STAY] = COPY_OP_STAY};
    if (step < COPY_STEP_ALONE || step > COPY_STEP_DROPPED)
        return false;
    ret->operation = operations[step];
    bool of_phase = step == COPY_STEP_COPIED || step == COPY_STEP_GIVE_UP;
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
        [COPY_STEP_COPIED] = "the files are copied",
        [COPY_STEP_GIVE_UP] = "giving up the conversion",
        [COPY_STEP_STAY] = "giving up the handover",
        [COPY_STEP_STALE] = "marking this copy as behind",
        [COPY_STEP_SYNCED] = "this copy has caught up",
        [COPY_STEP_PROMOTE] = "asking to become the primary",
        [COPY_STEP_DROPPED] = "the copy is deleted",
        [COPY_STEP_CREATE] = "creating the copy",
        [COPY_STEP_RESERVE] = "reserving space",
        [COPY_STEP_EXTEND] = "extending the copy",
        [COPY_STEP_ATTACH] = "attaching the copy",
        [COPY_STEP_CONNECT] = "connecting to the other copy",
        [COPY_STEP_DISCONNECT] = "disconnecting from the other copy",
        [COPY_STEP_SKIP_SYNC] = "initializing both copies",
        [COPY_STEP_REVOKE] = "writing to both copies again",
        [COPY_STEP_PRIMARY] = "becoming the primary",
        [COPY_STEP_SECONDARY] = "becoming the second copy",
        [COPY_STEP_RESUME] = "resuming writes",
        [COPY_STEP_RESIZE] = "resizing the device",
        [COPY_STEP_FLUSH] = "flushing the copy",
        [COPY_STEP_TEAR_DOWN] = "removing the device",
        [COPY_STEP_DELETE] = "deleting the copy",
        [COPY_STEP_SET_ASIDE] = "keeping an old copy as a separate volume",
        [COPY_STEP_MEASURE] = "measuring",
        [COPY_STEP_FILL] = "creating the file system",
        [COPY_STEP_MOUNT] = "mounting",
        [COPY_STEP_UNMOUNT] = "unmounting",
        [COPY_STEP_COPY_OUT] = "copying the files out",
        [COPY_STEP_SURVEY] = "checking the free space",
    };
    return names[step];
}

void copy_step_begin(enum copy_step step, struct copy_memory *memory)
{
    if (step == COPY_STEP_SYNCED)
        memory->stale = false;
}

bool copy_step_succeeded(enum copy_step step, const struct replication *r,
                         struct copy_memory *memory)
{
    if (step == COPY_STEP_STALE)
        memory->stale = true;
    else if (step == COPY_STEP_FLUSH)
        memory->flushed_generation = r->generation;
    else if (step == COPY_STEP_FILL || step == COPY_STEP_COPY_OUT)
        memory->copied_generation = r->phase_generation;
    return step == COPY_STEP_ALONE || step == COPY_STEP_PROMOTE;
}
