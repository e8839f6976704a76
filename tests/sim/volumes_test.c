/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A replicated volume under power cuts, killed daemons, partitions, late messages, a disk that
 * goes back to a snapshot and a copy that does not mount: no acknowledged write is lost.
 *
 * Real are the row's rules (store/replication/replication.h) and the nodes' steps
 * (node/storage/copies/copy_step.h). DRBD is a model. Raft is one row that takes
 * changes in any order and after any delay, and that nodes see late. The leader is an adversary
 * that asks for any handover at any time. Each precaution is also taken out once, which must lose a
 * write.
 */
#include "drbd_model.h"

#include "base/base.h"
#include "node/storage/copies/copy_step.h"

#include <setjmp.h>
#include <stdarg.h>
#include <sys/param.h>

#include <cmocka.h>

enum {
    RUNS = 1000,
    RUNS_TO_FAIL = 200000,
    EVENTS = 6000,
    WAITING_EVENTS = 2000,
    HEALING_EVENTS = 20000,
    MESSAGES_MAX = 16,
    BYTES = 256 << 20,
};

enum precaution {
    ALL_PRECAUTIONS,
    WITHOUT_HELPER,         /* it lets every primary go on */
    WITHOUT_ORDER,          /* a refused change counts as done */
    WITHOUT_BOOT_CONDITION, /* a rebooted second copy counts as up to date */
    WITHOUT_DISCONNECT,     /* before a promotion */
    WITHOUT_FLUSH,
    WITHOUT_STALE, /* before the second copy attaches or connects */
    WITHOUT_REVOKE,
    WITHOUT_GENERATION,
    WITHOUT_MOUNT, /* before the primary connects */
    WITHOUT_STAMP,
    WITHOUT_UNCLEAN,    /* a crash counts as a clean shutdown */
    WITHOUT_READ_COUNT, /* a comparison that has ended counts as complete */
    PRECAUTIONS,
};

/* What a disk has besides the device. */
struct files {
    struct drbd_stamp stamp;
    bool deleted;
};

struct snapshot {
    bool taken;
    struct device device;
    struct files files;
};

struct sim_node {
    bool on, daemon, synced;
    struct volume row; /* as far as it has applied */
    struct copy_memory memory;
    bool mounted;
    bool hidden_permit;
    /* The step under way. */
    enum copy_step step;
    struct replication step_row;
    struct copy_facts step_facts;
    int64_t proposal; /* 0: it is not waiting for one */
    int outcome;      /* of that: 0 unknown, 1 done, -1 refused */
};

struct message {
    int64_t id;
    struct change_copy change;
};

static struct {
    enum precaution without;
    uint64_t random;
    struct pair_of_devices drbd;
    struct sim_node nodes[2];
    struct volume row;
    struct message messages[MESSAGES_MAX];
    int messages_n;
    int64_t last_id;
    int failovers, switches;
    bool may_damage; /* one copy, once */
    int failed_mounts;
    struct files files[2];
    struct snapshot snapshots[2];
    bool may_roll_back;          /* one disk, once */
    struct snapshot replaced[2]; /* by that */
    int repairs, rebuilds;
} sim;

static int draw(int n)
{
    sim.random = sim.random * 6364136223846793005U + 1442695040888963407U;
    return (int)((sim.random >> 33) % (uint64_t)n);
}

/* Node ids and copy ids are both the side plus 1. */
static void begin_run(uint64_t seed, enum precaution without)
{
    memset(&sim, 0, sizeof(sim));
    sim.without = without;
    sim.random = seed * 0x9e3779b97f4a7c15U;
    sim.may_damage = seed % 4 == 0;
    sim.may_roll_back = seed % 2 == 1;
    sim.row = (struct volume){.home_node_id = 1,
                              .replication = {.phase = REPLICATION_ACTIVE,
                                              .generation = 1,
                                              .size_bytes = BYTES,
                                              .primary.id = 1,
                                              .second.id = 2,
                                              .second_node_id = 2}};
    for (int side = 0; side < 2; side++) {
        sim.nodes[side] = (struct sim_node){.on = true, .daemon = true};
        sim.drbd.devices[side].status.disk = DRBD_DISKLESS;
    }
}

/* --- Raft ------------------------------------------------------------------------------------- */

static void apply(int at)
{
    struct message message = sim.messages[at];
    enum handover handover = sim.row.replication.handover;
    struct err err;
    sim.messages[at] = sim.messages[--sim.messages_n];
    if (sim.without == WITHOUT_GENERATION)
        message.change.generation = sim.row.replication.generation;
    bool done = replication_change(&sim.row, &message.change, 1, &err) == 0;
    sim.repairs += done && message.change.operation == COPY_OP_DIFFERS;
    if (done && message.change.operation == COPY_OP_PROMOTE)
        ++*(handover == HANDOVER_FAILOVER ? &sim.failovers : &sim.switches);
    for (int side = 0; side < 2; side++)
        if (sim.nodes[side].proposal == message.id)
            sim.nodes[side].outcome = done || sim.without == WITHOUT_ORDER ? 1 : -1;
}

static int64_t propose(const struct change_copy *change)
{
    if (sim.messages_n == MESSAGES_MAX)
        apply(0);
    sim.messages[sim.messages_n++] = (struct message){++sim.last_id, *change};
    return sim.last_id;
}

static void hand_over(enum handover handover)
{
    if (sim.row.replication.handover != handover)
        propose(&(struct change_copy){.operation = COPY_OP_HANDOVER,
                                      .generation = sim.row.replication.generation,
                                      .number = handover});
}

static void let_primary_go_on(void)
{
    const struct replication *r = &sim.row.replication;
    if (replication_doubts_primary(r))
        propose(&(struct change_copy){.operation = COPY_OP_ALONE,
                                      .node_id = sim.row.home_node_id,
                                      .copy_id = r->primary.id,
                                      .report.stamp = r->primary.stamp});
}

/* --- a node ----------------------------------------------------------------------------------- */

static struct copy_facts read_facts(int side, bool calm)
{
    const struct sim_node *node = &sim.nodes[side];
    const struct device *device = &sim.drbd.devices[side];
    struct copy_facts facts = {.role = node->row.home_node_id == side + 1 ? COPY_ROLE_PRIMARY
                                                                          : COPY_ROLE_SECOND,
                               .has_image = !sim.files[side].deleted,
                               .uses_stamps = true,
                               .stamp = sim.files[side].stamp,
                               .stamp_due = draw(32) == 0,
                               .slice_due = draw(32) == 0,
                               .image_bytes = BYTES,
                               .attached = device->status.exists,
                               .drbd = device->status,
                               .permit = device->permit && !node->hidden_permit,
                               .mounted = node->mounted,
                               .has_peer = true,
                               .peer_up = calm || draw(4) > 0,
                               .peer_matches = true,
                               .peer_overdue = draw(2),
                               .memory = node->memory};
    bool invited =
        facts.role == COPY_ROLE_SECOND && node->row.replication.handover != HANDOVER_NONE;
    facts.drbd.bytes = BYTES;
    if (sim.without == WITHOUT_BOOT_CONDITION && invited && !facts.attached)
        facts.drbd.disk = DRBD_UP_TO_DATE;
    if (sim.without == WITHOUT_DISCONNECT && invited)
        facts.drbd.link = DRBD_STANDALONE;
    if (sim.without == WITHOUT_STALE)
        facts.memory.stale = true;
    if (sim.without == WITHOUT_STALE && facts.role == COPY_ROLE_SECOND && !invited)
        facts.drbd.disk = facts.attached ? DRBD_UP_TO_DATE : DRBD_DISKLESS;
    if (sim.without == WITHOUT_STAMP && copy_step_is_rolled_back(&node->row.replication, &facts))
        facts.stamp.number = copy_step_own_row(&node->row.replication, &facts)->stamp;
    if (sim.without == WITHOUT_UNCLEAN || sim.without == WITHOUT_STALE)
        facts.memory.unclean = true;
    if (sim.without == WITHOUT_READ_COUNT)
        facts.memory.comparison.read_kib = -BYTES;
    return facts;
}

static void begin_step(int side, bool calm)
{
    struct sim_node *node = &sim.nodes[side];
    struct change_copy change = {.node_id = side + 1, .copy_id = side + 1};
    node->step_row = node->row.replication;
    node->step_facts = read_facts(side, calm);
    if (sim.without == WITHOUT_MOUNT && node->step_row.handover == HANDOVER_NONE)
        node->step_facts.mounted = true;
    copy_step_observe(&node->step_row, &node->step_facts);
    if (sim.row.home_node_id != side + 1)
        sim.row.replication.second.rolled_back =
            copy_step_is_rolled_back(&node->step_row, &node->step_facts);
    node->step = copy_step_next(COPY_LANE_DEVICE, &node->step_row, &node->step_facts);
    if (sim.without == WITHOUT_STALE && node->step == COPY_STEP_STALE)
        node->step = node->step_facts.attached ? COPY_STEP_NONE : COPY_STEP_ATTACH;
    copy_step_begin(node->step, &node->step_facts);
    node->memory = node->step_facts.memory;
    node->outcome = 0;
    if (copy_step_change(node->step, &node->step_row, &node->step_facts, &change))
        node->proposal = propose(&change);
}

static void work(int side, enum copy_step step)
{
    struct sim_node *node = &sim.nodes[side];
    struct device *device = &sim.drbd.devices[side];
    if (step == COPY_STEP_ATTACH) {
        model_attach(device);
    } else if (step == COPY_STEP_WRITE_STAMP || step == COPY_STEP_CREATE) {
        const struct copy_facts *f = &node->step_facts;
        sim.files[side] = (struct files){
            .stamp.number = MAX(f->stamp.number, copy_step_own_row(&node->step_row, f)->stamp) + 1};
    } else if (step == COPY_STEP_DELETE) {
        sim.files[side] = (struct files){.deleted = true};
        *device = (struct device){.status.disk = DRBD_DISKLESS, .inconsistent = true};
        sim.rebuilds++;
    } else if (step == COPY_STEP_VERIFY) {
        const struct copy_comparison *c = &node->step_facts.memory.comparison;
        model_begin_verify(device, c->slice_end - c->done_bytes);
    } else if (step == COPY_STEP_CONNECT && device->status.link == DRBD_STANDALONE) {
        device->status.link = DRBD_CONNECTING;
        device->yields = node->step_facts.role == COPY_ROLE_SECOND;
    } else if (step == COPY_STEP_DISCONNECT) {
        model_unlink(&sim.drbd, side, DRBD_STANDALONE);
    } else if (step == COPY_STEP_REVOKE) {
        node->hidden_permit = true;
        device->permit &= sim.without == WITHOUT_REVOKE;
    } else if (step == COPY_STEP_PRIMARY) {
        model_set_primary(&sim.drbd, side, device->permit || sim.without == WITHOUT_HELPER);
    } else if (step == COPY_STEP_SECONDARY && !device->status.frozen) {
        device->status.primary = false;
    } else if (step == COPY_STEP_RESUME && device->status.frozen) {
        model_go_alone(&sim.drbd, device);
    } else if (step == COPY_STEP_FLUSH && sim.without != WITHOUT_FLUSH) {
        device->durable = device->data;
    } else if (step == COPY_STEP_TEAR_DOWN) {
        model_remove(&sim.drbd, side);
        node->mounted = false;
    }
}

static void see_row(int side)
{
    struct sim_node *node = &sim.nodes[side];
    if (node->row.home_node_id != sim.row.home_node_id)
        node->memory = (struct copy_memory){0};
    node->row = sim.row;
    node->synced = true;
}

static void end_step(int side, bool calm)
{
    struct sim_node *node = &sim.nodes[side];
    if (node->proposal && node->outcome == 0 && (calm || draw(8) > 0))
        return; /* or else it times out */
    if (!node->proposal)
        work(side, node->step);
    if ((!node->proposal || node->outcome > 0) &&
        copy_step_succeeded(node->step, &node->step_row, &node->memory)) {
        sim.drbd.devices[side].permit = true;
        node->hidden_permit = false;
    }
    if (node->outcome != 0)
        see_row(side);
    node->step = COPY_STEP_NONE;
    node->proposal = 0;
}

static void step_files(int side)
{
    struct sim_node *node = &sim.nodes[side];
    struct copy_facts facts = read_facts(side, true);
    enum copy_step step = copy_step_next(COPY_LANE_FILES, &node->row.replication, &facts);
    const struct writes none = {0};
    bool flushed = writes_contain(&none, &sim.drbd.devices[side].pending);
    if (step == COPY_STEP_MOUNT && sim.drbd.devices[side].unmountable)
        sim.failed_mounts++;
    else if (step == COPY_STEP_MOUNT && node->step != COPY_STEP_SECONDARY)
        node->mounted = true;
    else if (step == COPY_STEP_UNMOUNT && flushed)
        node->mounted = false;
}

/* A program that it had started may still finish. */
static void kill_daemon(int side)
{
    struct sim_node *node = &sim.nodes[side];
    if (!node->proposal && draw(2))
        work(side, node->step);
    *node = (struct sim_node){
        .on = node->on, .mounted = node->mounted, .hidden_permit = node->hidden_permit};
}

/* --- events ----------------------------------------------------------------------------------- */

static bool is_whole(const struct device *device)
{
    return !device->inconsistent && !device->unmountable &&
           writes_contain(&device->data, &sim.drbd.acknowledged);
}

/* Only a copy that is not in use, and only while the other one has everything on its disk. */
static void damage(int side)
{
    struct device *device = &sim.drbd.devices[side], *other = &sim.drbd.devices[!side];
    if (!sim.may_damage || device->status.primary || !is_whole(other))
        return;
    other->durable = other->data;
    device->unmountable = true;
    sim.may_damage = false;
}

static void power_off(int side)
{
    sim.nodes[side] = (struct sim_node){0};
    model_power_off(&sim.drbd, side);
}

static void shut_down(int side)
{
    struct device *device = &sim.drbd.devices[side];
    device->durable = device->data;
    sim.files[side].stamp.sealed |= device->status.exists;
    power_off(side);
}

static struct snapshot take_snapshot(int side)
{
    struct pair_of_devices pair = sim.drbd;
    model_power_off(&pair, side);
    return (struct snapshot){true, pair.devices[side], sim.files[side]};
}

static void put_back(int side, const struct snapshot *snapshot)
{
    power_off(side);
    sim.drbd.devices[side] = snapshot->device;
    sim.files[side] = snapshot->files;
}

static bool has_old_primary(void)
{
    return sim.files[sim.row.home_node_id - 1].stamp.number < sim.row.replication.primary.stamp;
}

/* Only while the other copy has everything. A primary whose snapshot has the last stamp depends on
 * the leader, which is an adversary here: staged/copies.c has that case. */
static void roll_back(int side)
{
    const struct replication *r = &sim.row.replication;
    struct snapshot *snapshot = &sim.snapshots[side];
    struct device *other = &sim.drbd.devices[!side];
    bool is_home = sim.row.home_node_id == side + 1;
    bool is_noticed = snapshot->files.stamp.number < (is_home ? r->primary : r->second).stamp;
    if (!sim.may_roll_back || !snapshot->taken || !is_whole(other) ||
        (!is_noticed && (is_home || r->handover != HANDOVER_NONE)) ||
        writes_contain(&snapshot->device.data, &sim.drbd.devices[side].data))
        return;
    other->durable = other->data;
    snapshot->device.missed = sim.drbd.devices[side].data;
    writes_remove(&snapshot->device.missed, &snapshot->device.data);
    sim.replaced[side] = take_snapshot(side);
    put_back(side, snapshot);
    sim.may_roll_back = false;
}

static void inject_fault(int side)
{
    struct sim_node *node = &sim.nodes[side];
    int kind = draw(13);
    if (kind == 0 && node->on) {
        (draw(3) > 0 ? power_off : shut_down)(side);
    } else if (kind == 1) {
        kill_daemon(side);
    } else if (kind <= 3) {
        sim.drbd.cut = draw(2);
        sim.drbd.session = false;
    } else if (kind <= 8) {
        hand_over(kind <= 6 ? HANDOVER_FAILOVER : kind == 7 ? HANDOVER_PLANNED : HANDOVER_NONE);
    } else if (kind == 9) {
        let_primary_go_on();
    } else if (kind == 10) {
        sim.snapshots[side] = take_snapshot(side);
    } else if (kind == 11) {
        roll_back(side);
    } else if (draw(4) == 0) {
        damage(side);
    } else {
        sim.drbd.devices[side].durable = sim.drbd.devices[side].data;
    }
}

static void run_kernel(int side, int kind)
{
    struct device *device = &sim.drbd.devices[side];
    if (kind == 0 && model_is_linked(device) && !sim.drbd.session)
        model_unlink(&sim.drbd, side, DRBD_CONNECTING);
    else if (kind == 1 && device->status.frozen &&
             (device->permit || sim.without == WITHOUT_HELPER))
        model_fence(&sim.drbd, side);
    else if (kind == 2)
        model_handshake(&sim.drbd);
    else if (kind == 3 && device->status.verifying)
        model_finish_verify(&sim.drbd, side);
    else if (kind == 3)
        model_finish_resync(&sim.drbd, side);
    else if (kind == 4 && sim.nodes[side].mounted)
        model_write(&sim.drbd, side);
}

/* @slow is a side whose daemon, or 2 for Raft, hardly gets to run. */
static void run_event(bool calm, int slow)
{
    int side = draw(2), kind = draw(16);
    struct sim_node *node = &sim.nodes[side];
    if (kind < 5) {
        run_kernel(side, kind);
    } else if (kind < 8) {
        if (sim.messages_n > 0 && (slow != 2 || draw(16) == 0))
            apply(draw(sim.messages_n));
    } else if (slow == side && draw(16) > 0) {
        return;
    } else if (!node->daemon) {
        node->on = node->daemon = calm || draw(4) == 0;
        node->on |= sim.drbd.devices[side].status.exists;
    } else if (kind < 10) {
        see_row(side);
    } else if (node->synced && kind == 10) {
        step_files(side);
    } else if (node->synced && node->step == COPY_STEP_NONE) {
        begin_step(side, calm);
    } else if (node->synced) {
        end_step(side, calm);
    }
}

static bool invariant_holds(void)
{
    const struct device *primary = &sim.drbd.devices[sim.row.home_node_id - 1];
    const struct device *second = &sim.drbd.devices[sim.row.replication.second_node_id - 1];
    bool promotable =
        sim.row.replication.second_state == COPY_CURRENT && second->status.disk == DRBD_UP_TO_DATE;
    bool waits = has_old_primary() && !primary->status.primary;
    return (waits ||
            (!primary->inconsistent && writes_contain(&primary->data, &sim.drbd.acknowledged))) &&
           (!promotable || writes_contain(&second->data, &sim.drbd.acknowledged)) &&
           (is_whole(primary) || is_whole(second));
}

/* Returns false as soon as a write is lost. */
static bool run_faults(void)
{
    int slow = -1, rarity = 8 << draw(4);
    for (int i = 0; i < EVENTS; i++) {
        if (draw(100) == 0)
            slow = draw(6);
        if (draw(rarity) == 0)
            inject_fault(draw(2));
        else
            run_event(false, slow);
        if (!invariant_holds())
            return false;
    }
    return true;
}

static bool is_healed(void)
{
    int side = (int)sim.row.home_node_id - 1;
    return sim.row.replication.second_state == COPY_CURRENT && sim.nodes[side].mounted &&
           sim.drbd.session && sim.drbd.devices[side].status.primary &&
           sim.row.replication.handover == HANDOVER_NONE;
}

static void run_calmly(int events)
{
    sim.drbd.cut = false;
    for (int i = 0; i < events && invariant_holds() && !is_healed(); i++) {
        if (i % 64 == 0 && sim.row.replication.handover == HANDOVER_FAILOVER)
            hand_over(HANDOVER_NONE);
        if (i % 64 == 0)
            let_primary_go_on();
        run_event(true, -1);
    }
}

/* A primary that is old or does not mount waits, with its peer in reach, until somebody repairs it.
 */
static bool heal(void)
{
    run_calmly(WAITING_EVENTS);
    if (!invariant_holds())
        return false;
    sim.drbd.devices[0].unmountable = sim.drbd.devices[1].unmountable = false;
    if (has_old_primary())
        put_back((int)sim.row.home_node_id - 1, &sim.replaced[sim.row.home_node_id - 1]);
    run_calmly(HEALING_EVENTS);
    return invariant_holds() && is_healed();
}

/* --- tests ------------------------------------------------------------------------------------ */

static void no_acknowledged_write_is_lost_and_both_copies_become_current_again(void **state)
{
    (void)state;
    int runs = getenv("LONG") ? 100 * RUNS : RUNS, failovers = 0, switches = 0, writes = 0;
    int unmountable = 0, repairs = 0, rebuilds = 0;
    for (int seed = 1; seed <= runs; seed++) {
        begin_run((uint64_t)seed, ALL_PRECAUTIONS);
        if (!run_faults())
            fail_msg("seed %d lost a write", seed);
        if (!heal())
            fail_msg("seed %d did not recover", seed);
        failovers += sim.failovers;
        switches += sim.switches;
        writes += sim.drbd.writes_n;
        repairs += sim.repairs;
        rebuilds += sim.rebuilds;
        unmountable += sim.failed_mounts > 0;
    }
    print_message("%d failovers, %d switches, %d writes, %d primaries that did not mount\n",
                  failovers, switches, writes, unmountable);
    print_message("%d repairs, %d rebuilds\n", repairs, rebuilds);
    assert_true(repairs > runs / 50 && rebuilds > runs / 50);
    assert_true(unmountable > runs / 50);
    assert_true(failovers > runs / 4 && switches > runs / 20 && writes > 10 * runs);
}

static void every_precaution_is_needed(void **state)
{
    (void)state;
    for (enum precaution without = WITHOUT_HELPER; without < PRECAUTIONS; without++) {
        int seed = 0;
        do
            begin_run((uint64_t)++seed, without);
        while (run_faults() && seed < RUNS_TO_FAIL);
        print_message("without precaution %d, seed %d loses a write\n", (int)without, seed);
        assert_true(seed < RUNS_TO_FAIL);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(no_acknowledged_write_is_lost_and_both_copies_become_current_again),
        cmocka_unit_test(every_precaution_is_needed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
