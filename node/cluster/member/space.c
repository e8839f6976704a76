/* SPDX-License-Identifier: Apache-2.0 */
#include "node/cluster/member/space.h"

#include "base/base.h"
#include "base/log.h"
#include "base/time/clock.h"
#include "cluster/raft/consensus.h"
#include "node/cluster/member/daemon_state_for_membership.h"
#include "node/cluster/member/heartbeat.h"
#include "node/cluster/member/members.h"
#include "node/cluster/member/reserve.h"
#include "node/common/controller.h"
#include "node/common/daemon.h"
#include "runtime/volume/storage_identity.h"
#include "store/change.h"
#include "store/offsite/offsite_items.h"

#include <sys/statvfs.h>

enum {
    LOOK_MS = 250,
    LOOK_ROOMY_MS = 1000, /* while ROOMY_MIB more than needed are free */
    ROOMY_MIB = 2048,
    TRANSFER_MS = 500, /* between two attempts to hand leadership on */
    TRANSFERS = 6,     /* then changes are refused */
    HEARD_MS = 1500,   /* in which all that are up have sent a heartbeat */
    MIB = 1 << 20,
    SPARE_LEAVES_BYTES = 288 * MIB, /* enough for the reserve, and to load images */
    STOP_MS = 30000,                /* in which a stop and its consequences are written */
    STOP_MIN_BYTES = 4 * MIB,       /* free or set aside: the log keeps three files open */
    PROBE_MS = 2000,                /* in which a task that still fills the disk shows itself, */
    PROBE_USED_BYTES = 3 * MIB / 4, /* by using this much */
    CATCH_UP_MS = 2000,             /* between two attempts to write the records that were missed */
};

struct space {
    struct daemon *daemon;
    struct controller *controller;
    int64_t free_bytes;      /* for us, who are root … */
    int64_t available_bytes; /* … and as df says it */
    bool is_short;
    bool stepped;        /* a step of the reserve was released since the disk is full */
    int64_t stop_ms;     /* until when changes are taken although it is; 0: they are not */
    int64_t relief_ms;   /* the same, for a move or a prune */
    int64_t catch_up_ms; /* before which no missed records are written */
    int64_t probe_ms;    /* when the spare file is released; 0: it is not, */
    int64_t probe_bytes; /* nor if less than this is free by then */
    int64_t spare_bytes; /* that the spare file was last asked to have */
    int transfers;       /* attempts since we are short and lead */
    int64_t transfer_ms;
    int64_t leading_ms; /* since when both holds, 0: it does not */
    int64_t heir;       /* who was asked last */
};

/* --- looking ---------------------------------------------------------------------------------- */

/* -1: it cannot be told. The daemon is root, so what is kept for root counts; @ret_available, which
 * may be NULL, is without that. */
static int64_t look(const struct daemon *d, int64_t *ret_available)
{
    cleanup_free char *raft = str_printf("%s/raft", d->data_dir);
    struct statvfs fs;
    if (statvfs(raft, &fs) < 0 && statvfs(d->data_dir, &fs) < 0)
        return -1;
    if (ret_available)
        *ret_available = (int64_t)(fs.f_bavail * fs.f_frsize);
    return (int64_t)(fs.f_bfree * fs.f_frsize);
}

static int64_t needed(const struct daemon *d)
{
    return SPACE_MIN_BYTES + 2 * consensus_snapshot_bytes(d->consensus);
}

/* It grows with the state, and only while that leaves plenty. A witness has no tasks to end. */
static void make_spare(struct space *s, int64_t free_bytes)
{
    int64_t size = (needed(s->daemon) / SPACE_MORE_BYTES + 3) * SPACE_MORE_BYTES;
    if (s->daemon->witness || size <= s->spare_bytes || free_bytes < size + SPARE_LEAVES_BYTES)
        return;
    s->spare_bytes = size;
    reserve_fill_spare(size);
}

/* The free bytes alone do not tell: ext4 counts up to 16 MiB that not even root may use. */
static bool is_exhausted(int64_t free_bytes, int64_t available_bytes)
{
    return free_bytes >= 0 && free_bytes < SPACE_MIN_BYTES && available_bytes < RESERVE_STEP_BYTES;
}

void space_open(const struct daemon *d)
{
    reserve_open(d->data_dir);
    identity_record_set_reserve(reserve_release_step);
    int64_t available_bytes = 0, free_bytes = look(d, &available_bytes);
    if (is_exhausted(free_bytes, available_bytes))
        reserve_release_step();
}

void space_reclaim(const struct daemon *d)
{
    int64_t free_bytes = look(d, NULL);
    if (free_bytes >= 0 && free_bytes < SPACE_MIN_BYTES && reserve_bytes() > 0)
        reserve_fill();
}

/* --- acting ----------------------------------------------------------------------------------- */

/* A voter that has room, another one than the last if there is; 0: none. */
static int64_t find_heir(const struct space *s)
{
    struct daemon *d = s->daemon;
    struct standings all;
    int64_t heir = 0;
    standings_read(d, &all);
    for (size_t i = 0; i < all.n; i++) {
        const struct standing *m = &all.all[i];
        if (m->id == d->id || !m->in_raft || m->role != ROLE_VOTER || !m->up || m->witness ||
            !heartbeat_has_room(d->member->heartbeat, m->id))
            continue;
        if (heir == 0 || heir == s->heir)
            heir = m->id;
    }
    standings_release(&all);
    return heir;
}

static void hand_on(struct space *s)
{
    struct daemon *d = s->daemon;
    int64_t now = clock_boot_ms();
    if (!s->is_short || !consensus_is_ready(d->consensus)) {
        s->transfers = 0;
        s->transfer_ms = s->leading_ms = 0;
        return;
    }
    if (s->leading_ms == 0)
        s->leading_ms = now;
    int64_t pause = s->transfers < TRANSFERS ? TRANSFER_MS : 10 * TRANSFER_MS;
    if (now < s->transfer_ms)
        return;
    s->transfer_ms = now + pause;
    int64_t heir = find_heir(s);
    if (heir == 0) {
        /* Those who lead since a moment have not heard of all yet. */
        if (now - s->leading_ms >= HEARD_MS)
            s->transfers = TRANSFERS;
        return;
    }
    s->heir = heir;
    s->transfers += s->transfers < TRANSFERS;
    log_info("space", "transferring leadership to n%" PRId64 ", which has free disk space", heir);
    consensus_transfer_to(d->consensus, heir);
}

static bool has_room_for_stop(const struct space *s)
{
    return s->available_bytes + reserve_bytes() >= STOP_MIN_BYTES;
}

/* What is left after that is for a stop. */
static bool has_room_for_relief(const struct space *s)
{
    return s->available_bytes + reserve_bytes() >= RESERVE_LOG_BYTES;
}

static void work_catch_up(void *arg)
{
    storage_identity_write_missed(((struct space *)arg)->daemon->runtime);
}

static void done_catch_up(void *arg)
{
    ((struct space *)arg)->catch_up_ms = clock_boot_ms() + CATCH_UP_MS;
}

static void catch_up(struct space *s)
{
    if (s->available_bytes < RESERVE_STEP_BYTES || clock_boot_ms() < s->catch_up_ms ||
        !identity_record_any_missed())
        return;
    s->catch_up_ms = INT64_MAX;
    controller_job(s->controller, POOL_GENERAL, work_catch_up, done_catch_up, s);
}

static void end_probe(struct space *s)
{
    const struct daemon *d = s->daemon;
    s->probe_ms = 0;
    if (!s->is_short)
        return;
    if (look(d, NULL) < s->probe_bytes)
        log_warn("space", "something still fills the disk of %s: keeping the spare disk space",
                 d->data_dir);
    else if (reserve_release_spare())
        log_warn("space", "released %s/spare so that this node can accept changes", d->data_dir);
}

static void tend_reserve(struct space *s, int64_t need)
{
    if (is_exhausted(s->free_bytes, s->available_bytes) && !s->stepped) {
        s->stepped = true;
        reserve_release_step();
    } else if (s->free_bytes >= need + SPACE_MORE_BYTES + RESERVE_BYTES) {
        reserve_fill();
    }
    if (s->is_short)
        s->spare_bytes = 0; /* the log may use some */
    else
        s->stepped = false;
    make_spare(s, s->free_bytes);
}

static void step(void *self)
{
    struct space *s = self;
    struct daemon *d = s->daemon;
    if (s->probe_ms != 0 && clock_boot_ms() >= s->probe_ms)
        end_probe(s);
    int64_t free_bytes = look(d, &s->available_bytes), need = needed(d);
    bool roomy = free_bytes >= need + (int64_t)ROOMY_MIB * MIB;
    controller_tick(s->controller, roomy ? LOOK_ROOMY_MS : LOOK_MS);
    if (free_bytes < 0)
        return;
    s->free_bytes = free_bytes;
    bool is_short = free_bytes < need + (s->is_short ? SPACE_MORE_BYTES : 0);
    if (is_short != s->is_short) {
        s->is_short = is_short;
        if (is_short)
            log_warn("space",
                     "%s has %" PRId64 " MiB free but needs %" PRId64
                     " MiB: this node accepts no changes until space is freed",
                     d->data_dir, free_bytes / MIB, need / MIB);
        else
            log_info("space", "%s has %" PRId64 " MiB free: this node accepts changes again",
                     d->data_dir, free_bytes / MIB);
        heartbeat_now(d->member->heartbeat);
    }
    if (s->stop_ms != 0 && (clock_boot_ms() >= s->stop_ms || !has_room_for_stop(s)))
        s->stop_ms = 0;
    if (s->relief_ms != 0 && (clock_boot_ms() >= s->relief_ms || !has_room_for_relief(s)))
        s->relief_ms = 0;
    consensus_set_no_room(d->consensus, space_refuses_changes(d));
    tend_reserve(s, need);
    catch_up(s);
    hand_on(s);
}

void space_allow_relief(struct daemon *d)
{
    struct space *s = d->member->space;
    if (!s || d->stopping || !has_room_for_relief(s))
        return;
    s->relief_ms = clock_boot_ms() + STOP_MS;
    consensus_set_no_room(d->consensus, false);
}

bool space_is_releasing(const struct daemon *d)
{
    return !d->stopping && d->member->space && d->member->space->probe_ms != 0;
}

void space_allow_stop(struct daemon *d)
{
    struct space *s = d->member->space;
    if (!s || !s->is_short || controller_is_stopped(s->controller))
        return;
    s->stop_ms = clock_boot_ms() + STOP_MS;
    int64_t free_bytes = look(d, NULL);
    if (s->probe_ms == 0 && reserve_release_step()) {
        s->stepped = true;
        s->probe_ms = clock_boot_ms() + PROBE_MS;
        s->probe_bytes = free_bytes + RESERVE_STEP_BYTES - PROBE_USED_BYTES;
    }
    step(s);
}

static const struct controller_ops ops = {
    .step = step,
    .release = free,
};

void space_start(struct daemon *d)
{
    struct space *s = d->member->space = mem_alloc(1, sizeof(*s));
    s->daemon = d;
    s->stepped = true; /* by space_open() */
    s->controller = controller_new(d, &ops, s);
    controller_wake(s->controller);
}

/* --- saying ----------------------------------------------------------------------------------- */

static bool brings_relief(const struct daemon *d, const struct change *change)
{
    const struct change_volume_move *move = change->body;
    const struct change_offsite_request *request = change->body;
    for (size_t i = 0; change->kind == CHANGE_VOLUME_MOVE && i < move->volumes_n; i++) {
        cleanup_of(volume) struct volume volume = {0};
        if (store_find(d->store, TABLE_VOLUME, str_or_empty(move->volumes[i]), &volume) == 0 &&
            volume.home_node_id == d->id)
            return true;
    }
    return change->kind == CHANGE_OFFSITE_REQUEST && request->jobs_n == 1 &&
           request->jobs->kind == OFFSITE_PRUNE && offsite_coordinator(d->store) == d->id;
}

/* A full node would never learn of the move that it has to carry out. */
static int check_destination(const struct daemon *d, const struct change_volume_move *move,
                             struct err *err)
{
    cleanup_of(node) struct node node = {0};
    cleanup_free char *lack = space_describe_lack(d, move->node_id);
    if (!lack || store_get(d->store, TABLE_NODE, move->node_id, &node) < 0)
        return 0;
    return err_set(err, ERR_NOSPACE, "cannot move a volume to %s, whose disk is full: %s",
                   node.name, lack);
}

char *space_describe_lack(const struct daemon *d, int64_t node_id)
{
    const struct heartbeat *h = d->member->heartbeat;
    const bool is_own = node_id == d->id;
    if (is_own ? !space_is_short(d) : !h || !heartbeat_is_short(h, node_id))
        return NULL;
    return str_printf("%" PRId64 " MiB free, at least %" PRId64 " MiB needed",
                      (is_own ? space_free_bytes(d) : heartbeat_free_bytes(h, node_id)) / MIB,
                      (needed(d) + SPACE_MORE_BYTES) / MIB);
}

int space_check_own(const struct daemon *d, struct err *err)
{
    cleanup_free char *lack = space_describe_lack(d, d->id);
    return lack ? err_set(err, ERR_NOSPACE, "the disk of %.40s is full (%.60s has %s)", d->name,
                          d->data_dir, lack)
                : 0;
}

int space_check(struct daemon *d, const struct change *change, struct err *err)
{
    const struct space *s = d->member->space;
    if (change->kind == CHANGE_VOLUME_MOVE && check_destination(d, change->body, err) < 0)
        return err->code;
    if (space_is_short(d) && brings_relief(d, change))
        space_allow_relief(d);
    if (!space_refuses_changes(d))
        return 0;
    if (s->transfers < TRANSFERS)
        return err_set(err, ERR_BUSY, "a leadership transfer is in progress");
    return err_set(err, ERR_NOSPACE,
                   "cannot accept changes: leader %s has %" PRId64
                   " MiB free in %s but needs %" PRId64
                   " MiB, and no other voter can take over; free disk space there",
                   d->name, s->free_bytes / MIB, d->data_dir, (needed(d) + SPACE_MORE_BYTES) / MIB);
}

int64_t space_needed_bytes(const struct daemon *d)
{
    return needed(d) + (space_is_short(d) ? SPACE_MORE_BYTES : 0);
}

int64_t space_free_bytes(const struct daemon *d)
{
    return d->member->space ? d->member->space->available_bytes : 0;
}

bool space_is_short(const struct daemon *d)
{
    return d->member->space && d->member->space->is_short;
}

bool space_refuses_changes(const struct daemon *d)
{
    return space_is_short(d) && d->member->space->stop_ms == 0 && d->member->space->relief_ms == 0;
}

void space_explain(struct daemon *d, struct buf *out)
{
    struct node *nodes;
    size_t n;
    if (space_is_short(d))
        buf_printf(out,
                   "The disk of %s is full: %" PRId64 " MiB free in %s, %" PRId64
                   " MiB needed. This node accepts no changes until space is freed.\n",
                   d->name, d->member->space->free_bytes / MIB, d->data_dir,
                   (needed(d) + SPACE_MORE_BYTES) / MIB);
    store_list(d->store, TABLE_NODE, BY_NONE, 0, &nodes, &n);
    for (size_t i = 0; i < n; i++)
        if (nodes[i].id != d->id && heartbeat_is_short(d->member->heartbeat, nodes[i].id))
            buf_printf(out,
                       "The disk of %s is full: %" PRId64
                       " MiB free for its Raft log. It accepts no changes until space is freed.\n",
                       nodes[i].name,
                       heartbeat_free_bytes(d->member->heartbeat, nodes[i].id) / MIB);
    record_free_list(&node_type, nodes, n);
}
