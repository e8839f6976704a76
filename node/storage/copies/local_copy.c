/* SPDX-License-Identifier: Apache-2.0 */
#include "node/storage/copies/local_copy.h"

#include "base/base.h"
#include "base/log.h"
#include "base/tree/tree_passes.h"
#include "cluster/pki/identity.h"
#include "cluster/pki/pair_secret.h"
#include "node/cluster/member/daemon_state_for_membership.h"
#include "node/cluster/member/propose.h"
#include "node/common/daemon.h"
#include "node/common/job_pools.h"
#include "node/network/mesh/mesh.h"
#include "node/task/daemon_state_for_tasks.h"
#include "node/task/gates/volume_gate.h"
#include "node/task/reconcile.h"
#include "runtime/net/netname.h"
#include "store/level.h"
#include "store/storage/volume_operation.h"

#include <arpa/inet.h>
#include <sys/param.h>

enum {
    REPEAT_MS = 1000,
    SURVEY_MS = 2000,
    INSPECT_MS = 10000, /* DRBD goes on with an image that was deleted, until the next boot */
    RETRY_FIRST_MS = 250,
    RETRY_DOUBLINGS_MAX = 6,
    FAILURES_REPORTED = 3,     /* fewer are usually a race with the peer */
    FAILURES_HELD = 5,         /* about 4 s, in which a task's last processes have exited */
    DAEMON_RESTART_MS = 30000, /* see copy_facts.peer_overdue */
    REPORT_MS = 2000,
    STAMP_MS = 10000,
    SLICE_MS = 20000,        /* between two slices of the weekly comparison, */
    SLICE_REST = 9,          /* or this many times as long as the last one took */
    COPIES_AT_FULL_RATE = 5, /* with more on a node, those intervals grow */
    VERIFY_MS = 7 * 24 * 3600 * 1000,
    PROPOSE_MS = 5000, /* so that a step which a newer row has made pointless ends soon */
};

/* A step under way. */
struct pending {
    struct local_copy *copy;
    struct lane *lane;
    struct copy_work work;
};

struct local_copy *local_copy_new(struct daemon *d, const struct drbd_copy *drbd_copy)
{
    struct local_copy *copy = mem_alloc(1, sizeof(*copy));
    *copy = (struct local_copy){.daemon = d, .drbd = *drbd_copy, .references = 1};
    return copy;
}

static void release(struct local_copy *copy)
{
    if (--copy->references > 0)
        return;
    conversion_free(copy->conversion);
    record_release(&volume_type, &copy->row);
    free(copy);
}

void local_copy_free(struct local_copy *copy)
{
    copy->stopped = true;
    release(copy);
}

bool local_copy_is_gone(const struct local_copy *copy)
{
    const struct copy_facts *f = &copy->facts;
    return copy->inspected && copy->references == 1 && f->role == COPY_ROLE_NONE && !f->attached &&
           !f->has_image && !f->has_ahead;
}

/* --- facts ------------------------------------------------------------------------------------ */

static void read_row(struct local_copy *copy)
{
    struct daemon *d = copy->daemon;
    const struct replication *r = &copy->row.replication;
    record_release(&volume_type, &copy->row);
    if (d->removed || store_find(d->store, TABLE_VOLUME, copy->drbd.volume, &copy->row) < 0)
        copy->row = (struct volume){0};
    enum copy_role role = COPY_ROLE_NONE;
    if (copy->row.home_node_id == d->id && r->primary.id == copy->drbd.id)
        role = COPY_ROLE_PRIMARY;
    else if (r->second_node_id == d->id && r->second.id == copy->drbd.id)
        role = COPY_ROLE_SECOND;
    if (role != copy->facts.role)
        copy->facts.memory = (struct copy_memory){0};
    if (role != COPY_ROLE_NONE)
        copy->drbd.minor = (int)r->minor;
    copy->facts.role = role;
}

/* Fill @ret_node and the addresses of @ret. False when the row names no other node, or there
 * is no path to it yet. When a pair starts or stops encrypting, its addresses change, and the
 * copies reconnect as they do for a node that has moved. */
static bool read_peer(const struct local_copy *copy, struct node *ret_node, struct drbd_peer *ret)
{
    struct daemon *d = copy->daemon;
    int64_t id = copy->facts.role == COPY_ROLE_PRIMARY ? copy->row.replication.second_node_id
                                                       : copy->row.home_node_id;
    if (store_get(d->store, TABLE_NODE, id, ret_node) < 0)
        return false;
    const char *address = str_or_empty(ret_node->address);
    cleanup_free char *host = str_printf("%.*s", (int)strcspn(address, ":"), address);
    *ret = (struct drbd_peer){.local = d->ip,
                              .port = REPLICATION_PORT_BASE + copy->drbd.minor,
                              .can_verify = copy->facts.uses_stamps};
    if (!mesh_view(d->mesh, id).encrypted)
        return d->ip.s_addr != 0 && inet_pton(AF_INET, host, &ret->remote) == 1;
    ret->local = netname_mesh_address((uint32_t)d->id);
    ret->remote = netname_mesh_address((uint32_t)id);
    return true;
}

/* The lane that keeps failing to let go of the volume; NULL: none does. */
static struct lane *held_lane(struct local_copy *copy)
{
    for (struct lane *lane = copy->lanes; lane < copy->lanes + COPY_LANES; lane++)
        if (lane->failures >= FAILURES_HELD &&
            (lane->failed == COPY_STEP_UNMOUNT || lane->failed == COPY_STEP_SECONDARY))
            return lane;
    return NULL;
}

static int64_t next_turn_ms(const struct local_copy *copy, int64_t interval_ms)
{
    return clock_boot_ms() +
           MAX(interval_ms, interval_ms * copy->copies_here / COPIES_AT_FULL_RATE);
}

/* A volume that nobody writes to adds nothing to the Raft log. */
static void read_schedule(struct local_copy *copy)
{
    const struct replication *r = &copy->row.replication;
    struct copy_facts *f = &copy->facts;
    f->stamp_due = clock_boot_ms() >= copy->stamp_ms && (f->drbd.written_kib != copy->stamped_kib ||
                                                         r->generation != copy->stamped_generation);
    if (f->memory.comparison.running)
        copy->slice_ms = next_turn_ms(
            copy, MAX(SLICE_MS, SLICE_REST * (clock_boot_ms() - copy->slice_began_ms)));
    else
        copy->slice_began_ms = clock_boot_ms();
    f->slice_due = clock_boot_ms() >= copy->slice_ms &&
                   daemon_now_ms(copy->daemon) - MAX(r->verified_ms, r->second.id) >= VERIFY_MS;
}

static void clear_failure(struct lane *lane)
{
    lane->failed = COPY_STEP_NONE;
    lane->failures = 0;
    lane->error[0] = '\0';
}

static void read_conversion(struct local_copy *copy)
{
    struct store *store = copy->daemon->store;
    struct copy_facts *f = &copy->facts;
    struct lane *files = &copy->lanes[COPY_LANE_FILES];
    const int64_t now = clock_boot_ms();
    const bool is_wanted = replication_converts_to(&copy->row) != 0;
    const bool has_failed = files->failed == COPY_STEP_COPY_AHEAD ||
                            files->failed == COPY_STEP_FILL || files->failed == COPY_STEP_COPY_OUT;
    if (has_failed && !is_wanted && copy->row.replication.phase != REPLICATION_CREATING)
        clear_failure(files);
    f->copying_fails = has_failed && files->failures >= FAILURES_REPORTED;
    f->copies_ahead = store_level(store) >= REPLICATION_AHEAD_LEVEL;
    f->converts = is_wanted && volume_is_converting(store, copy->row.name);
    f->caught_up = f->has_ahead && now < copy->caught_up_ms;
    f->may_stop =
        f->converts && f->caught_up && volume_conversion_may_stop_tasks(store, copy->row.name);
    /* The lane counts the failures of only one step. */
    f->survey_due = f->converts && !f->caught_up && !has_failed && now >= copy->survey_ms &&
                    (files->failed != COPY_STEP_SURVEY || now >= files->retry_ms);
}

/* False while its device still belongs to an earlier copy. */
static bool read_facts(struct local_copy *copy)
{
    struct daemon *d = copy->daemon;
    struct copy_facts *f = &copy->facts;
    const struct lane *files = &copy->lanes[COPY_LANE_FILES];
    int minor = copy->drbd.minor;
    cleanup_of(node) struct node node = {0};
    struct drbd_peer peer;
    struct drbd_copy owner;
    bool owned = minor >= 0 && drbd_owner(d->runtime, minor, &owner);
    f->attached = owned && owner.id == copy->drbd.id && str_equal(owner.volume, copy->drbd.volume);
    f->permit = f->attached && drbd_has_permit(d->runtime, minor);
    f->drbd = f->attached ? drbd_status_get(minor) : (struct drbd_status){.disk = DRBD_DISKLESS};
    f->uses_stamps = store_level(d->store) >= REPLICATION_STAMP_LEVEL;
    f->has_peer = read_peer(copy, &node, &peer);
    f->peer_up = f->has_peer && node.status == NODE_UP;
    f->peer_matches = f->has_peer && f->attached && drbd_has_peer(d->runtime, minor, &peer);
    f->peer_overdue = !f->peer_up && daemon_now_ms(d) - node.status_ms >= DAEMON_RESTART_MS;
    f->in_use = replication_holds_tasks(&copy->row) && volume_gate_is_in_use(d, copy->row.name);
    f->files_busy = files->busy;
    f->held = held_lane(copy) != NULL;
    read_conversion(copy);
    read_schedule(copy);
    copy_step_observe(&copy->row.replication, f);
    return f->attached || !owned || f->role == COPY_ROLE_NONE;
}

/* --- the end of a step ------------------------------------------------------------------------ */

static void note_failure(struct local_copy *copy, struct lane *lane, enum copy_step step,
                         const char *error)
{
    if (lane->failed != step)
        clear_failure(lane);
    if (!str_equal(lane->error, error))
        log_warn("volume", "%s: %s", copy->drbd.volume, error);
    int doublings = lane->failures < RETRY_DOUBLINGS_MAX ? lane->failures : RETRY_DOUBLINGS_MAX;
    lane->retry_ms = clock_boot_ms() + (RETRY_FIRST_MS << doublings);
    lane->failed = step;
    lane->failures += lane->failures < RETRY_DOUBLINGS_MAX;
    str_fill(lane->error, sizeof(lane->error), error);
}

static void finish(struct pending *p, bool succeeded)
{
    struct local_copy *copy = p->copy;
    struct err err;
    p->lane->busy = false;
    if (succeeded && (p->lane->failed == p->work.step || p->work.step == COPY_STEP_GIVE_UP))
        clear_failure(p->lane);
    if (p->work.step == COPY_STEP_STAY && held_lane(copy))
        clear_failure(held_lane(copy));
    if (succeeded && !copy->stopped &&
        copy_step_succeeded(p->work.step, &p->work.row, &copy->facts.memory) &&
        drbd_grant(copy->daemon->runtime, copy->drbd.minor, &err) < 0)
        note_failure(copy, p->lane, p->work.step, err.msg);
    free(p);
    if (!copy->stopped)
        local_copy_step(copy);
    release(copy);
}

/* A stamp that cannot be read counts as a crash. An attached image does not go back in time,
 * whatever happens to the files around it. */
static void take_stamp(struct local_copy *copy, const struct copy_work *w)
{
    struct copy_facts *f = &copy->facts;
    if (w->step == COPY_STEP_WRITE_STAMP && w->err.code != 0)
        return; /* what was read may not be durable */
    if (w->stamp.number < 0)
        f->stamp =
            (struct drbd_stamp){.number = copy_step_own_row(&copy->row.replication, f)->stamp};
    else if (!f->attached || w->stamp.number >= f->stamp.number)
        f->stamp = w->stamp;
    if (w->step != COPY_STEP_WRITE_STAMP)
        return;
    copy->stamp_ms = next_turn_ms(copy, STAMP_MS);
    copy->stamped_kib = w->facts.drbd.written_kib;
    copy->stamped_generation = w->row.generation;
}

/* The lanes overlap, so each result counts only for what its own step could change. */
static void take_results(struct local_copy *copy, const struct pending *p)
{
    const struct copy_work *w = &p->work;
    struct copy_facts *f = &copy->facts;
    bool of_files = p->lane == &copy->lanes[COPY_LANE_FILES];
    if (!of_files) {
        /* Some file systems do not show reserved space. */
        int64_t reserved = w->step == COPY_STEP_RESERVE && w->err.code == 0 ? w->row.wanted_bytes
                                                                            : f->reserved_bytes;
        copy->inspect_ms = clock_boot_ms() + INSPECT_MS;
        if (f->has_image && !w->info.exists && w->step == COPY_STEP_NONE)
            log_warn("volume", "%s: the image of this node's copy was deleted", w->drbd.volume);
        take_stamp(copy, w);
        f->has_image = w->info.exists;
        f->image_bytes = w->info.bytes;
        f->reserved_bytes =
            w->info.exists && reserved > w->info.reserved_bytes ? reserved : w->info.reserved_bytes;
    }
    if (w->needed_bytes > 0)
        f->needed_bytes = w->needed_bytes;
    bool tells = of_files || !copy->inspected || w->step == COPY_STEP_TEAR_DOWN;
    if (tells)
        f->has_target = w->has_target;
    if (of_files) {
        f->has_ahead = w->conversion != NULL;
        copy->copied_percent = f->has_ahead ? MAX(copy->copied_percent, w->percent) : 0;
        if (w->step == COPY_STEP_COPY_AHEAD)
            copy->caught_up_ms = w->percent == 100 ? clock_boot_ms() + TREE_PASSES_REST_MS : 0;
    }
    if (tells && f->mounted != w->mounted) {
        f->mounted = w->mounted;
        reconcile_wake(copy->daemon->task->reconcile);
    }
    copy->inspected = true;
}

static void on_work(void *arg)
{
    copy_work_run(&((struct pending *)arg)->work);
}

static void on_worked(void *arg)
{
    struct pending *p = arg;
    if (p->work.conversion)
        p->copy->conversion = p->work.conversion;
    if (!p->copy->stopped)
        take_results(p->copy, p);
    if (p->work.err.code != 0)
        note_failure(p->copy, p->lane, p->work.step, p->work.err.msg);
    finish(p, p->work.err.code == 0);
}

/* A refusal means that the row has changed, which brings the next step. */
static void on_proposed(void *arg, const struct change_result *result)
{
    struct pending *p = arg;
    p->lane->repeat_ms = clock_boot_ms() + RETRY_FIRST_MS;
    finish(p, result->err.code == 0);
}

/* --- the beginning of a step ------------------------------------------------------------------ */

static void prepare_peer(struct local_copy *copy, struct copy_work *work)
{
    cleanup_of(node) struct node node = {0};
    cleanup_free char *purpose = str_printf("drbd %s", copy->drbd.volume);
    read_peer(copy, &node, &work->peer);
    pair_secret(identity_key(copy->daemon->identity), &node.public_key, purpose, work->peer.secret,
                &work->err);
}

static bool is_routine(const struct local_copy *copy, enum copy_step step)
{
    return step == COPY_STEP_NONE || step == COPY_STEP_SURVEY || step == COPY_STEP_STAMP ||
           step == COPY_STEP_WRITE_STAMP ||
           (step == COPY_STEP_COPY_AHEAD && copy->facts.has_ahead) ||
           (step == COPY_STEP_VERIFY && copy->facts.memory.comparison.done_bytes > 0);
}

static void begin(struct local_copy *copy, struct lane *lane, enum copy_step step)
{
    struct daemon *d = copy->daemon;
    struct pending *p = mem_alloc(1, sizeof(*p));
    struct change_copy change = {
        .volume_id = copy->row.id, .node_id = d->id, .copy_id = copy->drbd.id};
    copy_step_begin(step, &copy->facts);
    *p = (struct pending){.copy = copy,
                          .lane = lane,
                          .work = {.runtime = d->runtime,
                                   .drbd = copy->drbd,
                                   .step = step,
                                   .row = copy->row.replication,
                                   .facts = copy->facts,
                                   .bounds = copy_size_bounds(&copy->row)}};
    p->work.row.primary.error = p->work.row.second.error = NULL;
    p->work.row.conversion_error = p->work.row.handover_error = NULL;
    if (step == COPY_STEP_GIVE_UP)
        change.report.error = lane->error;
    if (step == COPY_STEP_STAY)
        change.report.error = held_lane(copy)->error;
    lane->busy = true;
    if (step != lane->last && !is_routine(copy, step))
        log_info("volume", "%s: %s", copy->drbd.volume, copy_step_name(step));
    lane->last = step;
    lane->repeat_ms = clock_boot_ms() + (step == COPY_STEP_SURVEY ? SURVEY_MS : REPEAT_MS);
    if (step == COPY_STEP_SURVEY)
        copy->survey_ms = lane->repeat_ms;
    if (step == COPY_STEP_COPY_AHEAD)
        lane->repeat_ms = 0;
    copy->references++;
    if (copy_step_change(step, &copy->row.replication, &copy->facts, &change)) {
        propose_change(d->member->propose, CHANGE_COPY, &change, NULL, PROPOSE_MS, on_proposed, p);
        return;
    }
    if (step == COPY_STEP_CONNECT)
        prepare_peer(copy, &p->work);
    if (lane == &copy->lanes[COPY_LANE_FILES])
        p->work.conversion = steal(&copy->conversion);
    daemon_job(d, POOL_VOLUMES, on_work, on_worked, p);
}

static const char *describe_loss(const struct local_copy *copy)
{
    const struct copy_facts *f = &copy->facts;
    if (copy_step_is_rolled_back(&copy->row.replication, f))
        return "its disk went back in time, for example to a snapshot";
    return !f->has_image                   ? "the copy is missing from the disk"
           : f->drbd.disk == DRBD_DISKLESS ? "the disk reported an I/O error"
                                           : "the copy is incomplete";
}

/* Returns true when the lane has nothing to do. */
static bool step_lane(struct local_copy *copy, enum copy_lane which)
{
    struct lane *lane = &copy->lanes[which];
    int64_t now = clock_boot_ms();
    if (lane->busy)
        return lane->last == COPY_STEP_SURVEY;
    enum copy_step step = copy_step_next(which, &copy->row.replication, &copy->facts);
    if (step == COPY_STEP_NONE) {
        clear_failure(lane);
        if (which == COPY_LANE_DEVICE && copy->facts.attached && now >= copy->inspect_ms)
            begin(copy, lane, COPY_STEP_NONE);
    } else if (step == COPY_STEP_FAIL) {
        note_failure(copy, lane, step, describe_loss(copy));
        if (now >= lane->repeat_ms)
            begin(copy, lane, COPY_STEP_NONE); /* its disk may be back */
    } else if ((step != lane->last || now >= lane->repeat_ms) &&
               (step != lane->failed || now >= lane->retry_ms)) {
        begin(copy, lane, step);
    }
    return step == COPY_STEP_NONE || step == COPY_STEP_SURVEY;
}

/* --- reports ---------------------------------------------------------------------------------- */

static void on_reported(void *arg, const struct change_result *result)
{
    struct local_copy *copy = arg;
    copy->reporting = false;
    copy->report_ms = clock_boot_ms() + (result->err.code == 0 ? 0 : REPORT_MS);
    copy->at_rest = false;
    release(copy);
}

static struct volume_copy make_report(struct local_copy *copy)
{
    const struct replication *r = &copy->row.replication;
    struct volume_copy report = {.reserved_bytes = copy->facts.reserved_bytes};
    for (size_t i = COPY_LANES; i-- > 0;) {
        struct lane *lane = &copy->lanes[i];
        if (lane->failures < FAILURES_REPORTED)
            continue;
        report.error = lane->error;
        report.failed = lane->failed == COPY_STEP_FAIL || lane->failed == COPY_STEP_CREATE ||
                        lane->failed == COPY_STEP_ATTACH || lane->failed == COPY_STEP_MOUNT ||
                        (lane->failed == COPY_STEP_WRITE_STAMP && !copy->facts.attached) ||
                        (lane->failed == COPY_STEP_EXTEND && !copy->facts.drbd.primary);
    }
    /* Only a mount shows that a failed primary works again. A restart has just lost the count. */
    if (!report.failed && r->primary.failed && copy->facts.role == COPY_ROLE_PRIMARY &&
        replication_has_data(r) && !copy->facts.mounted) {
        report.failed = true;
        report.error = report.error ? report.error : r->primary.error;
    }
    if (!copy->facts.uses_stamps)
        return report;
    report.mounted = copy->facts.mounted;
    report.copied_percent = copy->copied_percent;
    report.rolled_back = copy_step_is_rolled_back(r, &copy->facts);
    report.incomplete = copy->facts.drbd.disk > DRBD_DISKLESS
                            ? copy->facts.drbd.disk == DRBD_INCONSISTENT
                            : copy_step_own_row(r, &copy->facts)->incomplete;
    return report;
}

/* In steps of 5%, so that a resync writes little to the log. */
static int64_t resync_percent(const struct local_copy *copy)
{
    const struct drbd_status *drbd = &copy->facts.drbd;
    if (copy->facts.role != COPY_ROLE_PRIMARY || copy->row.replication.second_state == COPY_CURRENT)
        return copy->row.replication.resync_percent;
    int64_t percent = drbd->resync_percent;
    if (replication_is_comparing(&copy->row.replication))
        percent = copy->facts.memory.comparison.done_bytes * 100 / MAX(drbd->bytes, 1);
    else if (drbd->link != DRBD_RESYNCING)
        return 0;
    return percent < 5 ? 1 : percent / 5 * 5;
}

static void report(struct local_copy *copy)
{
    struct daemon *d = copy->daemon;
    const struct replication *r = &copy->row.replication;
    const struct volume_copy *said = copy_step_own_row(r, &copy->facts);
    const struct change_copy change = {.volume_id = copy->row.id,
                                       .operation = COPY_OP_REPORT,
                                       .node_id = d->id,
                                       .copy_id = copy->drbd.id,
                                       .number = resync_percent(copy),
                                       .report = make_report(copy)};
    if (copy->facts.role == COPY_ROLE_NONE || copy->reporting || clock_boot_ms() < copy->report_ms)
        return;
    if (str_equal(str_or_empty(said->error), str_or_empty(change.report.error)) &&
        said->failed == change.report.failed && said->mounted == change.report.mounted &&
        said->incomplete == change.report.incomplete &&
        said->copied_percent == change.report.copied_percent &&
        said->rolled_back == change.report.rolled_back && r->resync_percent == change.number &&
        (said->reserved_bytes >= r->wanted_bytes) ==
            (change.report.reserved_bytes >= r->wanted_bytes))
        return;
    copy->reporting = true;
    copy->references++;
    propose_change(d->member->propose, CHANGE_COPY, &change, NULL, PROPOSE_MS, on_reported, copy);
}

/* --- steps ------------------------------------------------------------------------------------ */

void local_copy_step(struct local_copy *copy)
{
    struct lane *device = &copy->lanes[COPY_LANE_DEVICE];
    read_row(copy);
    copy->at_rest = false;
    if (!copy->inspected && !device->busy)
        begin(copy, device, COPY_STEP_NONE);
    if (!copy->inspected || !copy->acting || !read_facts(copy))
        return;
    bool idle = step_lane(copy, COPY_LANE_DEVICE);
    /* The device's steps that change its role must not meet one that mounts. */
    bool changing =
        device->busy && (device->last == COPY_STEP_TEAR_DOWN ||
                         device->last == COPY_STEP_SECONDARY || device->last == COPY_STEP_PRIMARY);
    idle &= !changing && step_lane(copy, COPY_LANE_FILES);
    report(copy);
    copy->at_rest = idle && copy->row.replication.handover == HANDOVER_NONE &&
                    !replication_holds_tasks(&copy->row) && !copy->facts.has_ahead;
    copy->due_ms = clock_boot_ms() + SURVEY_MS;
}

void local_copy_poll(struct local_copy *copy, const char *proc)
{
    const struct drbd_status now = drbd_status_parse(proc, copy->drbd.minor);
    const struct drbd_status *was = &copy->facts.drbd;
    bool same = now.primary == was->primary && now.frozen == was->frozen && now.link == was->link &&
                now.verifying == was->verifying && now.disk == was->disk &&
                now.peer_disk == was->peer_disk;
    if (!copy->at_rest || !same || clock_boot_ms() >= copy->due_ms)
        local_copy_step(copy);
}
