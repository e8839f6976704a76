/* SPDX-License-Identifier: Apache-2.0 */
/* How the sleepers of a node share its memory: the facts for wake_order.h, and what follows. */
#include "node/task/sleep/sleeper.h"

#include "base/base.h"
#include "base/time/clock.h"
#include "node/common/daemon.h"
#include "node/task/sleep/wake_order.h"

enum {
    ROOM_FRESH_MS = 100,
    THAW_MS = 100,         /* until a thawed task has what it needs for its first request */
    THAW_PART = 4,         /* of its memory that this is */
    START_MS = 10000,      /* the same for a start, unless it is seen to listen earlier */
    SLOW_START_MS = 50000, /* more, while its health check has not passed */
    FORCED_START_MS = 500, /* between starts that do not fit */
    START_DEFAULT_BYTES = 64 << 20,
    START_MAX_PART = 4, /* of the node's memory */
    EARLY_AT_ONCE = 4,
    BUSY_GAP_MS = 2000, /* between the thaws of two tasks, which makes the node busy */
    BUSY_MS = 5000,
    POSTPONE_MAX_MS = 300000,
    POSTPONE_PART = 3, /* of the node's memory, which must be available for that */
};

const struct memory_room *sleepers_room(struct sleepers *all)
{
    const int64_t now = clock_boot_ms();
    if (now - all->room_ms >= ROOM_FRESH_MS) {
        all->room = memory_room_read(all->daemon->runtime);
        all->room_ms = now;
    }
    return &all->room;
}

static int64_t cost_of(const struct sleeper *s, const struct memory_room *room)
{
    const int64_t most = room->total_bytes / START_MAX_PART;
    const int64_t size = s->size_bytes ? s->size_bytes : START_DEFAULT_BYTES;
    if (s->state == SLEEPER_FROZEN)
        return s->swapped && !s->postponed ? (size < most ? size : most) / THAW_PART : 0;
    return size < most ? size : most;
}

static bool is_needed(const struct sleeper *s)
{
    for (const struct sleeper *o = NULL; (o = sleepers_next(s->all, o));)
        if (o != s && !o->awaited_fd && (!o->wanted_ms || o->admitted) &&
            str_equal(o->agent->task.stack, s->agent->task.stack))
            return true;
    return false;
}

static bool frees_memory(const struct sleeper *s, const struct memory_room *room)
{
    return s->agent->spec.sleep.mode == SLEEP_STOP || room->swap_free_bytes > 0;
}

/* Mark the @count tasks that have been without traffic for longest. */
static void choose_early(struct sleepers *all, size_t count)
{
    for (struct sleeper *s = NULL; (s = sleepers_next(all, s));) {
        s->early &= count > 0 && s->cpu_ms != 0; /* one that is being measured goes on */
        count -= s->early;
    }
    for (; count > 0; count--) {
        struct sleeper *oldest = NULL;
        for (struct sleeper *s = NULL; (s = sleepers_next(all, s));)
            if (s->state == SLEEPER_AWAKE && s->agent->phase == AGENT_RUN && !s->early &&
                s->due_ms <= all->room_ms + ROOM_FRESH_MS && frees_memory(s, &all->room) &&
                (!oldest || s->traffic_ms < oldest->traffic_ms))
                oldest = s;
        if (!oldest)
            return;
        oldest->early = true;
    }
}

/* --- when memory goes to swap ----------------------------------------------------------------- */

static void note_thaw(struct sleeper *s, int64_t now)
{
    struct sleepers *all = s->all;
    if (all->woke_task != s->agent->task_id && now - all->woke_ms < BUSY_GAP_MS)
        all->busy_until_ms = now + BUSY_MS;
    all->woke_task = s->agent->task_id;
    all->woke_ms = now;
}

static bool may_postpone(const struct sleeper *s, int64_t now)
{
    return now < s->all->busy_until_ms && !s->all->is_short && now - s->since_ms < POSTPONE_MAX_MS;
}

void sleeper_give_back_memory(struct sleeper *s)
{
    if (may_postpone(s, clock_boot_ms()))
        s->postponed = true;
    else
        sleeper_swap_out(s);
}

/* While memory is wanted but not short, one at a time goes, and the largest first. */
static void resume_postponed(struct sleepers *all, int64_t now)
{
    struct sleeper *largest = NULL;
    bool any_swapping = false;
    for (struct sleeper *s = NULL; (s = sleepers_next(all, s));) {
        if (s->postponed && !may_postpone(s, now))
            sleeper_swap_out(s);
        if (s->postponed && (!largest || s->held_bytes > largest->held_bytes))
            largest = s;
        any_swapping |= s->swapping != NULL;
    }
    if (largest && !any_swapping &&
        all->room.available_bytes < all->room.total_bytes / POSTPONE_PART)
        sleeper_swap_out(largest);
}

/* --- who may wake ----------------------------------------------------------------------------- */

void sleepers_share_memory(struct sleepers *all)
{
    struct memory_room room = *sleepers_room(all);
    cleanup_free struct wake_request *requests = NULL;
    const int64_t now = clock_boot_ms();
    size_t n = 0, waiting = 0;
    for (struct sleeper *s = NULL; (s = sleepers_next(all, s));) {
        const bool is_slow = s->warm_until_ms && s->agent->health == HEALTH_STARTING;
        if (now < s->warm_until_ms + (is_slow ? SLOW_START_MS : 0))
            room.available_bytes -= s->warm_bytes;
        if (s->wanted_ms && !s->admitted && s->state <= SLEEPER_STOPPED &&
            s->state != SLEEPER_STOPPING)
            ARRAY_ADD(requests, n) = (struct wake_request){.owner = s,
                                                           .since_ms = s->wanted_ms,
                                                           .bytes = cost_of(s, &room),
                                                           .is_needed = is_needed(s)};
    }
    all->is_short = wake_order_admit(requests, n, &room, now >= all->forced_ms);
    for (size_t i = 0; i < n; i++) {
        struct sleeper *s = requests[i].owner;
        const bool frozen = s->state == SLEEPER_FROZEN;
        if (!requests[i].admitted) {
            waiting++;
            sleeper_arm(s);
            continue;
        }
        if (requests[i].forced)
            all->forced_ms = now + (frozen ? THAW_MS / 2 : FORCED_START_MS);
        s->warm_bytes = requests[i].bytes;
        s->warm_until_ms = now + (frozen ? THAW_MS : START_MS);
        if (frozen)
            note_thaw(s, now);
        sleeper_on_admitted(s);
    }
    resume_postponed(all, now);
    choose_early(all, all->is_short ? EARLY_AT_ONCE + waiting : 0);
}
