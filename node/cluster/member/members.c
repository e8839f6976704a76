/* SPDX-License-Identifier: Apache-2.0 */
/* Bus peers and raft's configuration follow the table of nodes. */
#include "node/cluster/member/members.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/log.h"
#include "base/time/clock.h"
#include "cluster/bus/bus.h"
#include "cluster/bus/bus_link.h"
#include "cluster/raft/consensus.h"
#include "node/cluster/member/daemon_state_for_membership.h"
#include "node/cluster/member/detect_own_removal.h"
#include "node/cluster/member/feature_level.h"
#include "node/cluster/member/heartbeat.h"
#include "node/cluster/member/introduce.h"
#include "node/cluster/member/leader_placement.h"
#include "node/cluster/member/nearness.h"
#include "node/cluster/member/propose.h"
#include "node/cluster/member/recovered.h"
#include "node/cluster/peers/addresses.h"
#include "node/cluster/peers/daemon_state_for_peers.h"
#include "node/cluster/peers/node_label.h"
#include "node/common/controller.h"
#include "node/common/daemon.h"
#include "node/common/os_image.h"
#include "runtime/container/oci/oci.h"
#include "store/level.h"
#include "store/node/node_labels.h"
#include "store/node/node_limit.h"

#include <sys/param.h>

enum {
    STEER_MS = 200,
    AT_REST_MS = 1000,     /* between two looks while raft rests */
    STEER_RETRY_MS = 1000, /* after a change that failed */
    GOING_MS = 3000,       /* one that goes has gone from the table by then, or will not */
    LET_GO_MS = 15000,     /* one that gives up its log comes for a new one by then */
    SULK_MS = 30000,       /* a member that could not get its role is left alone so long */
    DESCRIBE_RETRY_MS = 2000,
    LEAVE_MS = 2000, /* at most, in which a leader that was removed hands on */
    /* The round trips from which a node counts as far. They differ, so that votes do not flap. */
    FAR_VOTER_MS = 30,
    FAR_STANDBY_MS = 15,
};

struct members {
    struct daemon *daemon;
    struct controller *controller;
    bool changing;       /* a change of raft's configuration is under way */
    int64_t going_ms;    /* boot time until which one that goes is waited for, 0: none */
    int64_t let_go;      /* the one, if it gives up its log and has no new one yet */
    bool own_turn;       /* we ask to give up our own log, or may */
    int64_t retiring;    /* the member whose removal was asked for last */
    int64_t retiring_ms; /* boot time until which it is not to vote */
    int64_t assigning;   /* whose role is being changed, 0: none */
    int64_t steer_ms;    /* boot time of the next step at the earliest */
    bool steady;         /* there was no step to take, and nothing has happened since */
    int64_t sulking;     /* the member that could not get its role last */
    int64_t sulk_ms;     /* until then */
    bool describe_again; /* it became another while it was written */
    bool described;      /* our own row is as it should be: only the level changes it */
    int described_level; /* the cluster's, when that was found */
    bool on_trial;       /* our OS image was on trial then */
    bool describing;     /* it is being brought up to date */
    int64_t describe_ms; /* boot time of the next attempt */
    bool was_there;      /* the state had our row */
    struct node *nodes;  /* the members as last given to the bus */
    size_t nodes_n;
    struct removal_check *expelled;
    int64_t handing;  /* the leader that was removed last */
    int64_t leave_ms; /* boot time at which it is cut off at the latest; 0: there is none */
    struct nearness nearness;
};

void standings_read(struct daemon *d, struct standings *ret)
{
    struct consensus_member raft[CLUSTER_NODES_MAX];
    size_t raft_n = consensus_members(d->consensus, raft, CLUSTER_NODES_MAX);
    raft_n = raft_n < CLUSTER_NODES_MAX ? raft_n : CLUSTER_NODES_MAX;
    struct cluster cluster = {0};
    bool known = store_get(d->store, TABLE_CLUSTER, 1, &cluster) == 0;
    const char *spread = str_or_empty(cluster.spread);
    *ret = (struct standings){0};
    store_list(d->store, TABLE_NODE, BY_NONE, 0, &ret->nodes, &ret->nodes_n);
    ret->all = mem_alloc(ret->nodes_n + raft_n, sizeof(*ret->all));
    for (size_t i = 0; i < ret->nodes_n; i++) {
        const struct node *node = &ret->nodes[i];
        if (node->cut_off)
            continue; /* its log is another one's */
        ret->all[ret->n++] =
            (struct standing){.id = node->id,
                              .in_store = true,
                              .up = node->status == NODE_UP,
                              .witness = node->witness,
                              .place = pair_get(node->labels, node->labels_n, spread)};
    }
    for (size_t i = 0; i < raft_n; i++) {
        size_t k = 0;
        while (k < ret->n && ret->all[k].id != raft[i].id)
            k++;
        if (k == ret->n)
            ret->all[ret->n++] = (struct standing){.id = raft[i].id};
        ret->all[k].in_raft = true;
        ret->all[k].role = raft[i].role;
        ret->all[k].far = bus_link(d->bus, raft[i].id).rtt_ms >=
                          (raft[i].role == ROLE_VOTER ? FAR_VOTER_MS : FAR_STANDBY_MS);
    }
    if (known)
        record_release(&cluster_type, &cluster);
}

void standings_release(struct standings *s)
{
    free(s->all);
    record_free_list(&node_type, s->nodes, s->nodes_n);
    *s = (struct standings){0};
}

static void on_configured(void *arg, int code)
{
    struct members *m = arg;
    m->changing = false;
    if (code != 0) {
        m->steer_ms = clock_boot_ms() + STEER_RETRY_MS;
        if (m->assigning) {
            m->sulking = m->assigning;
            m->sulk_ms = clock_boot_ms() + SULK_MS;
        }
    }
    if (code != 0 && code != ERR_CANCELED && code != ERR_NOTLEADER)
        log_warn("cluster", "Raft configuration change%s failed: %s",
                 m->assigning ? " (a role)" : "", err_text(code));
    m->assigning = 0;
}

static void assign(struct members *m, int64_t id, enum consensus_role role)
{
    log_info("cluster", "making %s a %s", node_label(m->daemon, id).text,
             role == ROLE_VOTER ? "voter" : "standby");
    m->changing = true;
    m->assigning = id;
    consensus_assign(m->daemon->consensus, id, role, on_configured, m);
}

/* True when raft's configuration has the members that the table has. */
static bool follows(const struct standings *s)
{
    for (size_t i = 0; i < s->n; i++)
        if (s->all[i].in_store != s->all[i].in_raft)
            return false;
    return true;
}

/* One step from raft's configuration towards the table of nodes. */
static void steer(struct members *m)
{
    struct daemon *d = m->daemon;
    struct standings s;
    standings_read(d, &s);
    for (size_t i = 0; i < s.n; i++) {
        s.all[i].sulks = s.all[i].id == m->sulking && clock_boot_ms() < m->sulk_ms;
        s.all[i].going = s.all[i].id == m->retiring && clock_boot_ms() < m->retiring_ms;
    }
    if (!follows(&s)) /* whoever goes is not in the table any more */
        m->going_ms = 0;
    struct shape_step next = shape_next(s.all, s.n, d->id, d->removed || d->leave);
    standings_release(&s);
    m->steady = next.kind == SHAPE_STAY && clock_boot_ms() >= MAX(m->sulk_ms, m->retiring_ms);
    switch (next.kind) {
    case SHAPE_STAY:
        break;
    case SHAPE_ADD:
        m->changing = true;
        consensus_add(d->consensus, next.id, on_configured, m);
        break;
    case SHAPE_REMOVE:
        if (next.id > 0)
            log_info("cluster", "removing %s from the Raft configuration",
                     node_label(d, next.id).text);
        else
            log_info("cluster", "removing Raft server %lld: its log no longer exists",
                     (long long)-next.id);
        m->changing = true;
        consensus_remove(d->consensus, next.id, on_configured, m);
        break;
    case SHAPE_ASSIGN:
        assign(m, next.id, next.role);
        break;
    case SHAPE_TRANSFER:
        m->steer_ms = clock_boot_ms() + STEER_RETRY_MS;
        consensus_transfer_to(d->consensus, next.id);
        break;
    }
}

static void on_described(void *arg, const struct change_result *result)
{
    struct members *m = arg;
    m->describing = false;
    m->described = result->err.code == 0 && !m->describe_again;
    m->describe_again = false;
    m->describe_ms = clock_boot_ms() + DESCRIBE_RETRY_MS;
    if (result->err.code != 0 && result->err.code != ERR_CANCELED)
        log_warn("cluster", "cannot update this node's record: %s", result->err.msg);
}

/* Which OCI runtimes work is found out in the first moments, and belongs into the row. */
static bool knows_itself(const struct daemon *d)
{
    return d->witness || !d->runtime || runtime_oci_all_tried(d->runtime);
}

/* Keep our own row true: address, labels, capacity, version. */
static void describe(struct members *m)
{
    struct daemon *d = m->daemon;
    struct node row;
    int level = store_level(d->store);
    if ((m->described && m->described_level == level) || m->describing ||
        clock_boot_ms() < m->describe_ms || !knows_itself(d) ||
        !heartbeat_is_synced(d->member->heartbeat) ||
        store_get(d->store, TABLE_NODE, d->id, &row) < 0)
        return;
    struct change_node_update change = {.node_id = d->id, .set_self = true};
    daemon_describe(d, &change.node);
    m->on_trial = change.node.os_image.on_trial;
    struct node merged;
    record_copy(&node_type, &change.node, &merged);
    record_lower(&node_type, &merged, level);
    /* What is not ours to say. */
    merged.id = row.id;
    if (!str_equal(merged.name, row.name)) {
        log_warn("cluster", "this node joined as '%s' and keeps that name; ignoring '%s'", row.name,
                 merged.name);
        free(merged.name);
        merged.name = str_copy(row.name);
    }
    node_labels_keep_assigned(&merged, &row);
    merged.cut_off = row.cut_off;
    merged.raft_id = row.raft_id;
    merged.availability = row.availability;
    merged.status = row.status;
    merged.status_ms = row.status_ms;
    merged.joined_ms = row.joined_ms;
    merged.created_index = row.created_index;
    merged.modified_index = row.modified_index;
    m->described = record_equal(&node_type, &merged, &row);
    m->described_level = level;
    if (!m->described) {
        m->describing = true;
        propose_change(d->member->propose, CHANGE_NODE_UPDATE, &change, NULL, PROPOSE_TIMEOUT_MS,
                       on_described, m);
    }
    record_release(&node_type, &merged);
    record_release(&node_type, &change.node);
    record_release(&node_type, &row);
}

static void wake(void *self)
{
    struct members *m = self;
    m->steady = false;
    controller_wake(m->controller);
}

void members_describe(struct members *m)
{
    m->described = false;
    m->describe_again = m->describing;
    m->describe_ms = 0;
    wake(m);
}

static void step(void *self)
{
    struct members *m = self;
    int64_t now = clock_boot_ms();
    if (m->leave_ms)
        members_on_change(m); /* it has handed on, or its time is over */
    if (m->on_trial && !os_image_is_on_trial(""))
        m->described = false;
    if (!m->described || m->described_level != store_level(m->daemon->store))
        describe(m);
    removal_check_step(m->expelled, now);
    introduce_step(m->daemon->member->introduce, now);
    bool at_rest = consensus_is_quiesced(m->daemon->consensus) && m->described && !m->changing &&
                   !m->leave_ms && !m->daemon->leave;
    m->steady &= at_rest;
    if (!m->changing && leader_placement_step(m->daemon, &m->nearness, now))
        m->steady = false;
    if (consensus_is_ready(m->daemon->consensus) && !m->steady && recovered_step(m->daemon) &&
        !m->changing && now >= m->steer_ms)
        steer(m);
    if (consensus_is_ready(m->daemon->consensus))
        feature_level_step(m->daemon);
    if (at_rest && !m->changing)
        controller_tick(m->controller, AT_REST_MS);
    else
        controller_wake(m->controller);
}

static void on_change(void *self, uint64_t tables)
{
    wake(self);
    if (tables & TABLE_BIT(TABLE_NODE))
        members_on_change(self);
}

#define REJOIN "to use it again, stop this daemon, delete %s and join again"

static char *removed_path(const struct daemon *d)
{
    return str_printf("%s/identity/removed", d->data_dir);
}

static void release(void *self)
{
    struct members *m = self;
    record_free_list(&node_type, m->nodes, m->nodes_n);
    removal_check_free(m->expelled);
    free(m);
}

static const struct controller_ops ops = {
    .flags = CONTROLLER_STOPS_LAST,
    .tables = ANY_TABLE,
    .gather_ms = STEER_MS,
    .step = step,
    .on_change = on_change,
    .on_leader = wake,
    .release = release,
};

struct members *members_new(struct daemon *d)
{
    struct members *m = mem_alloc(1, sizeof(*m));
    cleanup_free char *path = removed_path(d);
    m->daemon = d;
    m->expelled = removal_check_new(d);
    d->removed = file_exists(path);
    if (d->removed)
        log_error("cluster", "this node was removed from the cluster; " REJOIN, d->data_dir);
    m->controller = controller_new(d, &ops, m);
    controller_wake(m->controller);
    return m;
}

static bool has_node(const struct node *nodes, size_t n, int64_t id)
{
    for (size_t i = 0; i < n; i++)
        if (nodes[i].id == id)
            return true;
    return false;
}

/* May the node that was removed stay on the bus a moment? Only where raft would stand still without
 * it: when it led, until it has handed on and another one has taken it out of raft's configuration,
 * and when it is ourselves. */
static bool may_hand_on(struct members *m, const struct node *removed)
{
    struct daemon *d = m->daemon;
    if (d->removed)
        return true;
    if (removed->id == consensus_leader(d->consensus))
        m->handing = removed->id;
    struct consensus_member raft[CLUSTER_NODES_MAX];
    size_t n = consensus_members(d->consensus, raft, CLUSTER_NODES_MAX);
    for (size_t i = 0; i < n && i < CLUSTER_NODES_MAX && removed->id == m->handing; i++)
        if (raft[i].id == removed->id)
            return true;
    return false;
}

/* Add to the @n of *@nodes those of m->nodes that are not among them and hand on leadership. */
static size_t add_leaving(struct members *m, struct node **nodes, size_t n)
{
    *nodes = mem_resize(*nodes, n + m->nodes_n, sizeof(**nodes));
    size_t all = n;
    for (size_t i = 0; i < m->nodes_n; i++)
        if (!has_node(*nodes, n, m->nodes[i].id) && may_hand_on(m, &m->nodes[i]))
            record_copy(&node_type, &m->nodes[i], &(*nodes)[all++]);
    return all;
}

/* Give the bus @nodes, which are taken over: those that are gone are cut off at once, and learn of
 * it by asking (detect_own_removal.h). */
static void set_peers(struct members *m, struct node *nodes, size_t n)
{
    int64_t now = clock_boot_ms();
    bool over = m->leave_ms && now >= m->leave_ms;
    size_t all = over ? n : add_leaving(m, &nodes, n);
    m->leave_ms = all == n ? 0 : m->leave_ms ? m->leave_ms : now + LEAVE_MS;
    addresses_set_members(m->daemon->reach->addresses, nodes, all);
    record_free_list(&node_type, m->nodes, m->nodes_n);
    m->nodes = nodes;
    m->nodes_n = all;
}

bool members_is_locked_out(const struct members *m, int64_t id)
{
    struct node node;
    if (!m->leave_ms || m->daemon->removed)
        return false;
    if (store_get(m->daemon->store, TABLE_NODE, id, &node) < 0)
        return true;
    record_release(&node_type, &node);
    return false;
}

/* Our row is gone: what the others do next is shut us out. Our containers end. */
static void note_removed(struct daemon *d)
{
    struct err err;
    cleanup_free char *path = removed_path(d);
    d->removed = true;
    if (!d->leave)
        log_error(
            "cluster",
            "this node was removed from the cluster: stopping its containers; afterwards, " REJOIN,
            d->data_dir);
    if (file_write(path, "", 0, 0600, &err) < 0)
        log_warn("cluster", "%s", err.msg);
}

void members_on_expelled(struct members *m)
{
    struct daemon *d = m->daemon;
    if (d->removed)
        return;
    note_removed(d);
    members_on_change(m);
    daemon_on_removed(d);
}

static void set_raft_ids(struct daemon *d, const struct node *nodes, size_t n)
{
    cleanup_free struct consensus_ids *ids = mem_alloc(n + 1, sizeof(*ids));
    for (size_t i = 0; i < n; i++)
        ids[i] = (struct consensus_ids){.node_id = nodes[i].id, .raft_id = nodes[i].raft_id};
    consensus_set_ids(d->consensus, ids, n);
}

static int fail_busy(struct err *err)
{
    return err_set(err, ERR_BUSY,
                   "another node is joining or leaving: try again when 'wherry node ls' "
                   "shows it has finished");
}

/* May member @id go at this moment? One that was let go before may come for its new log. */
static int check_turn(struct members *m, int64_t id, struct err *err)
{
    struct standings s;
    standings_read(m->daemon, &s);
    bool may = follows(&s) && (clock_boot_ms() >= m->going_ms || (id != 0 && id == m->let_go));
    standings_release(&s);
    return may ? 0 : fail_busy(err);
}

/* Have the member give up its vote first, if the others need it. */
static int check_vote(struct members *m, const struct change_node_remove *removal, struct err *err)
{
    struct standings s;
    bool removable = false; /* else apply refuses it, and says why */
    standings_read(m->daemon, &s);
    for (size_t i = 0; i < s.n; i++)
        removable |= s.all[i].id == removal->node_id && s.n > 1 && (removal->force || !s.all[i].up);
    bool needed = removable && shape_needs_vote(s.all, s.n, removal->node_id);
    standings_release(&s);
    if (removable) {
        m->retiring = removal->node_id;
        m->retiring_ms = clock_boot_ms() + GOING_MS;
        wake(m);
    }
    return needed
               ? err_set(err, ERR_BUSY,
                         "the cluster needs this node as a voter, and no other node has replaced "
                         "it yet: try again when 'wherry node ls' shows another node up")
               : 0;
}

int members_check_going(struct members *m, const struct change *change, struct err *err)
{
    const struct change_node_renew *renew = change->body;
    if (change->kind != CHANGE_NODE_REMOVE && change->kind != CHANGE_NODE_RENEW)
        return 0;
    if (check_turn(m, change->kind == CHANGE_NODE_RENEW ? renew->node_id : 0, err) < 0 ||
        (change->kind == CHANGE_NODE_REMOVE && check_vote(m, change->body, err) < 0))
        return err->code;
    m->going_ms = clock_boot_ms() + GOING_MS;
    m->let_go = 0;
    return 0;
}

int members_can_spare(struct daemon *d, int64_t id, struct err *err)
{
    struct standings s;
    size_t voters = 0, up = 0;
    standings_read(d, &s);
    for (size_t i = 0; i < s.n; i++) {
        const struct standing *one = &s.all[i];
        bool votes = one->in_raft && one->role == ROLE_VOTER;
        voters += votes;
        /* Connected, too: one that repairs its own log counts as up for a while. */
        up += votes && one->up && one->id != id &&
              (one->id == d->id || bus_is_connected(d->bus, one->id));
    }
    standings_release(&s);
    if (up >= voters / 2 + 1)
        return 0;
    return err_set(err, ERR_UNAVAILABLE,
                   "no quorum without this node: only %zu of %zu voters are up and connected, so "
                   "they could not give it a new Raft log",
                   up, voters);
}

int members_let_go(struct members *m, int64_t from, struct err *err)
{
    if (!consensus_is_ready(m->daemon->consensus))
        return err_set(err, ERR_NOTLEADER, "this node is not the leader: try again");
    if (m->own_turn)
        return fail_busy(err);
    if (check_turn(m, from, err) < 0 || members_can_spare(m->daemon, from, err) < 0)
        return err->code;
    m->going_ms = clock_boot_ms() + LET_GO_MS;
    m->let_go = from;
    return 0;
}

int members_begin_own_turn(struct members *m, struct err *err)
{
    if (m->own_turn || clock_boot_ms() < m->going_ms)
        return fail_busy(err);
    m->own_turn = true;
    return 0;
}

void members_end_own_turn(struct members *m)
{
    m->own_turn = false;
}

void members_on_change(struct members *m)
{
    struct daemon *d = m->daemon;
    struct node *nodes;
    size_t n;
    store_list(d->store, TABLE_NODE, BY_NONE, 0, &nodes, &n);
    set_raft_ids(d, nodes, n);
    bool there = has_node(nodes, n, d->id);
    if (!there && !d->removed && n > 0 &&
        (m->was_there || heartbeat_is_synced(d->member->heartbeat)))
        note_removed(d);
    m->was_there |= there;
    if (d->removed) {
        record_free_list(&node_type, nodes, n);
        set_peers(m, NULL, 0);
    } else if (there) {
        addresses_keep(d->reach->addresses, nodes, n);
        set_peers(m, nodes, n);
    } else {
        /* Until the state that has our row arrives, the peers of the file are the better list. */
        record_free_list(&node_type, nodes, n);
    }
    describe(m);
}
