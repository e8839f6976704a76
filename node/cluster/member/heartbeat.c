/* SPDX-License-Identifier: Apache-2.0 */
#include "node/cluster/member/heartbeat.h"

#include "base/base.h"
#include "base/list.h"
#include "base/log.h"
#include "base/time/clock.h"
#include "cluster/bus/bus.h"
#include "cluster/bus/bus_link.h"
#include "cluster/raft/consensus.h"
#include "cluster/raft/syncs.h"
#include "node/cluster/member/daemon_state_for_membership.h"
#include "node/cluster/member/leader_placement.h"
#include "node/cluster/member/propose.h"
#include "node/cluster/member/space.h"
#include "node/cluster/member/unreachable.h"
#include "node/cluster/peers/addresses.h"
#include "node/cluster/peers/daemon_state_for_peers.h"
#include "node/common/controller.h"
#include "node/common/daemon.h"
#include "store/level.h"

#include <sys/param.h>

/* A member whose disk is full (space.h). */
struct full {
    int64_t id;
    int64_t free_bytes;
};
static const struct field full_fields[] = {
    FIELD_INT(struct full, id),
    FIELD_INT(struct full, free_bytes),
};
static const struct record_type full_type = RECORD_TYPE("full", struct full, full_fields);

struct beat {
    bool answer;
    int64_t commit; /* answers: the leader's commit index */
    bool is_short;  /* the sender's disk is full */
    int64_t free_bytes;
    struct full *full; /* answers: all the leader knows of */
    size_t full_n;
    int64_t term, index; /* the sender's position; in answers only while it rests */
    bool stopping;
    int64_t offer; /* 1 + the distance at which the sender would lead; 0: it would not */
    struct ping_report pings;
};
static const struct field beat_fields[] = {
    FIELD_BOOL(struct beat, answer),
    FIELD_INT(struct beat, commit),
    FIELD_BOOL(struct beat, is_short),
    FIELD_INT(struct beat, free_bytes),
    FIELD_LIST(struct beat, full, full_type),
    FIELD_INT(struct beat, term),
    FIELD_INT(struct beat, index),
    FIELD_BOOL(struct beat, stopping),
    FIELD_INT(struct beat, offer),
    FIELD_RECORD(struct beat, pings, ping_report_type),
};
static const struct record_type beat_type = RECORD_TYPE("beat", struct beat, beat_fields);

/* What the leader knows of a node. */
struct seen {
    int64_t id;
    int64_t last_ms;
    bool heard;     /* since we took over */
    bool reporting; /* a change of its status is under way */
    bool is_short;
    int64_t free_bytes;
    int64_t offer; /* as in its last beat */
};

/* A node has said that its daemon is stopping. */
struct stop_notice {
    int64_t id;
    int64_t heard_ms;
};

struct heartbeat {
    struct daemon *daemon;
    struct controller *beats, *judging;
    uv_check_t judge_check; /* runs after the sockets were read */
    uv_idle_t judge_idle;   /* keeps the loop from sleeping before that */
    bool ready;
    struct seen *seen;
    size_t seen_n;
    struct unreachable unreachable;
    struct node *nodes; /* the table, as of nodes_index */
    size_t nodes_n;
    int64_t nodes_index;
    int64_t judge_due_ms;
    int64_t answered_ms;   /* when a leader last answered us, */
    int64_t answered_by;   /* and which; 0: we have led since */
    int64_t leader_commit; /* what it said */
    struct full *full;     /* likewise */
    size_t full_n;
    bool was_synced;
    int64_t synced_ms; /* with was_synced: when our copy was last as far as the leader's */
    bool stopping;
    struct stop_notice *notices;
    size_t notices_n;
    int64_t first_leader_ms; /* when this daemon first led or was answered by a leader; 0: never */
    int64_t *met;            /* the nodes that it has heard from since it started */
    size_t met_n;
};

enum {
    JUDGE_MS = CONSENSUS_REST_MS,
    LATE_MS = 250,          /* a timer or a beat that is later than this was held up */
    ELECTION_MAX_MS = 1250, /* of the former leader's silence, which counts against it */
    NOTICE_MS = 30000,      /* only the leader hears that a daemon is back, so notices expire */
    BOOT_MS = 30000,        /* the first leaders after a daemon's start may follow a power cut */
};

static int64_t ttl_ms(const struct heartbeat *h, int64_t id)
{
    return HEARTBEAT_TTL_MS + bus_link(h->daemon->bus, id).slack_ms;
}

static struct seen *seen_of(struct heartbeat *h, int64_t id)
{
    for (size_t i = 0; i < h->seen_n; i++)
        if (h->seen[i].id == id)
            return &h->seen[i];
    h->seen = mem_resize(h->seen, h->seen_n + 1, sizeof(*h->seen));
    /* A new leader, and a new member, get one time to live. */
    h->seen[h->seen_n] = (struct seen){.id = id, .last_ms = clock_boot_ms()};
    return &h->seen[h->seen_n++];
}

static void note_stopping(struct heartbeat *h, int64_t id, bool stopping)
{
    for (size_t i = h->notices_n; i-- > 0;)
        if (h->notices[i].id == id)
            h->notices[i] = h->notices[--h->notices_n];
    if (!stopping)
        return;
    h->notices = mem_resize(h->notices, h->notices_n + 1, sizeof(*h->notices));
    h->notices[h->notices_n++] = (struct stop_notice){.id = id, .heard_ms = clock_boot_ms()};
}

static bool announced_stop(const struct heartbeat *h, int64_t id)
{
    for (size_t i = 0; i < h->notices_n; i++)
        if (h->notices[i].id == id)
            return clock_boot_ms() - h->notices[i].heard_ms < NOTICE_MS;
    return false;
}

static bool has_met(const struct heartbeat *h, int64_t id)
{
    for (size_t i = 0; i < h->met_n; i++)
        if (h->met[i] == id)
            return true;
    return false;
}

static void note_leader(struct heartbeat *h)
{
    if (h->first_leader_ms == 0)
        h->first_leader_ms = clock_boot_ms();
}

/* After a power cut of the whole cluster nobody has announced a stop, and some nodes boot later. */
static bool is_late_to_boot(const struct heartbeat *h, int64_t id)
{
    return clock_boot_ms() - h->first_leader_ms < BOOT_MS && !has_met(h, id);
}

static void list_full(const struct heartbeat *h, struct beat *beat)
{
    beat->full = mem_alloc(h->seen_n + 1, sizeof(*beat->full));
    if (beat->is_short)
        beat->full[beat->full_n++] = (struct full){h->daemon->id, beat->free_bytes};
    for (size_t i = 0; i < h->seen_n; i++)
        if (h->seen[i].is_short)
            beat->full[beat->full_n++] = (struct full){h->seen[i].id, h->seen[i].free_bytes};
}

static struct ping_report own_pings(const struct heartbeat *h)
{
    const struct member_parts *member = h->daemon->member;
    struct ping_report report = {0};
    if (member->report_pings)
        member->report_pings(member->pings, &report);
    return report;
}

static void send_beat(struct heartbeat *h, int64_t to, bool answer)
{
    struct beat beat = {.answer = answer,
                        .stopping = h->stopping,
                        .commit = consensus_commit_index(h->daemon->consensus),
                        .is_short = space_is_short(h->daemon),
                        .free_bytes = space_free_bytes(h->daemon)};
    cleanup_buf struct buf message = BUF_INIT;
    if (answer)
        list_full(h, &beat);
    else if (!h->stopping)
        beat.offer = 1 + leader_placement_offer_ms(h->daemon);
    if (!answer)
        beat.pings = own_pings(h);
    if (!answer || consensus_is_quiesced(h->daemon->consensus)) {
        struct consensus_position position = consensus_position(h->daemon->consensus);
        beat.term = position.term;
        beat.index = position.index;
    }
    record_encode(&beat_type, &beat, &message);
    record_release(&beat_type, &beat);
    bus_send(h->daemon->bus, to, BUS_HEARTBEAT, false, message.data, message.len);
}

static void send_to_all(struct heartbeat *h)
{
    int64_t ids[64];
    size_t n = addresses_ids(h->daemon->reach->addresses, ids, ARRAY_SIZE(ids));
    for (size_t i = 0; i < n; i++)
        send_beat(h, ids[i], false);
}

static void send_beats(void *self)
{
    struct heartbeat *h = self;
    int64_t leader = consensus_leader(h->daemon->consensus);
    if (h->ready)
        return;
    /* At rest the leader's beat prompts ours, and the timer only stands by. */
    controller_rest(h->beats);
    controller_wake_in(h->beats,
                       HEARTBEAT_MS + (consensus_is_quiesced(h->daemon->consensus) ? LATE_MS : 0));
    if (leader != 0 && leader != h->daemon->id)
        send_beat(h, leader, false);
    if (leader != 0 || !h->daemon->reach->addresses)
        return;
    /* Whoever leads is to know that we live, also while raft has not told us of it yet: a member
     * with a new log has its containers still. */
    send_to_all(h);
}

struct judgement {
    struct heartbeat *heartbeat;
    int64_t id;
};

static void on_judged(void *arg, const struct change_result *result)
{
    struct judgement *j = arg;
    if (result->err.code != 0 && result->err.code != ERR_CANCELED &&
        result->err.code != ERR_NOTLEADER)
        log_warn("leader", "cannot record the status of n%lld: %s", (long long)j->id,
                 result->err.msg);
    seen_of(j->heartbeat, j->id)->reporting = false;
    free(j);
}

static void judge(struct heartbeat *h, const struct node *node, int64_t now)
{
    struct seen *seen = seen_of(h, node->id);
    if (node->id == h->daemon->id)
        seen->last_ms = now;
    /* A node sends no beat while it stores a new term, which takes seconds on a slow disk. */
    bool up = now - seen->last_ms < ttl_ms(h, node->id) ||
              syncs_block_node(h->daemon->consensus, node->id, 2 * (int64_t)HEARTBEAT_MS);
    if (seen->reporting)
        return;
    const bool unreachable = unreachable_judge(&h->unreachable, node, h->nodes, h->nodes_n, now) &&
                             store_level(h->daemon->store) >= UNREACHABLE_LEVEL;
    if (up == (node->status == NODE_UP) && unreachable == node->unreachable)
        return;
    /* Only a beat that came after we took over proves that it is back. */
    if (up && node->id != h->daemon->id && !seen->heard)
        return;
    log_info("leader", "node %s is %s%s", node->name, up ? "up" : "down",
             up && unreachable ? ", but unreachable" : "");
    seen->reporting = true;
    struct change_node_status change = {
        .node_id = node->id, .status = up ? NODE_UP : NODE_DOWN, .unreachable = unreachable};
    change.planned_stop = !up && (announced_stop(h, node->id) || is_late_to_boot(h, node->id)) &&
                          store_level(h->daemon->store) >= SLOT_DATA_LEVEL;
    struct judgement j = {.heartbeat = h, .id = node->id};
    propose_change(h->daemon->member->propose, CHANGE_NODE_STATUS, &change, NULL,
                   PROPOSE_TIMEOUT_MS, on_judged, mem_copy(&j, sizeof(j)));
}

/* At the next beat, or when a member's time runs out before that. */
static void judge_later(struct heartbeat *h, int64_t now)
{
    /* In step with controller_tick(), but never longer than followers expect. */
    int64_t wait = JUDGE_MS - (int64_t)(uv_now(&h->daemon->loop) % JUDGE_MS);
    for (size_t i = 0; i < h->seen_n; i++) {
        int64_t left = h->seen[i].last_ms + ttl_ms(h, h->seen[i].id) - now;
        if (left > 0 && left < wait)
            wait = left;
    }
    controller_rest(h->judging);
    controller_wake_in(h->judging, wait);
    h->judge_due_ms = now + wait;
}

static void on_judge_check(uv_check_t *check)
{
    struct heartbeat *h = check->data;
    uv_check_stop(check);
    uv_idle_stop(&h->judge_idle);
    int64_t now = clock_boot_ms();
    /* While we were away nobody's time ran. */
    int64_t late = now - h->judge_due_ms;
    if (late > LATE_MS)
        for (size_t i = 0; i < h->seen_n; i++) {
            int64_t last = h->seen[i].last_ms + late;
            h->seen[i].last_ms = last < now ? last : now;
        }
    if (!h->ready)
        return;
    if (h->nodes_index != store_index(h->daemon->store)) {
        record_free_list(&node_type, h->nodes, h->nodes_n);
        store_list(h->daemon->store, TABLE_NODE, BY_NONE, 0, &h->nodes, &h->nodes_n);
        h->nodes_index = store_index(h->daemon->store);
    }
    struct ping_report pings = own_pings(h);
    unreachable_take_report(&h->unreachable, h->daemon->id, &pings);
    for (size_t i = 0; i < h->nodes_n; i++)
        judge(h, &h->nodes[i], now);
    judge_later(h, now);
    if (!consensus_quiesce(h->daemon->consensus))
        return;
    for (size_t i = 0; i < h->seen_n; i++)
        if (h->seen[i].heard && now - h->seen[i].last_ms < ttl_ms(h, h->seen[i].id))
            send_beat(h, h->seen[i].id, true);
}

static void on_idle(uv_idle_t *idle)
{
    (void)idle;
}

static void begin_judging(void *self)
{
    struct heartbeat *h = self;
    uv_check_start(&h->judge_check, on_judge_check);
    uv_idle_start(&h->judge_idle, on_idle);
}

static void stop(void *self)
{
    struct heartbeat *h = self;
    uv_close((uv_handle_t *)&h->judge_check, NULL);
    uv_close((uv_handle_t *)&h->judge_idle, NULL);
}

static void release(void *self)
{
    struct heartbeat *h = self;
    free(h->seen);
    unreachable_release(&h->unreachable);
    free(h->notices);
    free(h->met);
    record_free_list(&node_type, h->nodes, h->nodes_n);
    record_free_list(&full_type, h->full, h->full_n);
    free(h);
}

static const struct controller_ops beat_ops = {
    .flags = CONTROLLER_STOPS_LAST,
    .step = send_beats,
    .release = release,
};

static const struct controller_ops judge_ops = {
    .flags = CONTROLLER_STOPS_LAST,
    .step = begin_judging,
    .stop = stop,
};

struct heartbeat *heartbeat_new(struct daemon *d)
{
    struct heartbeat *h = mem_alloc(1, sizeof(*h));
    h->daemon = d;
    h->answered_ms = clock_boot_ms();
    h->beats = controller_new(d, &beat_ops, h);
    h->judging = controller_new(d, &judge_ops, h);
    uv_check_init(&d->loop, &h->judge_check);
    uv_idle_init(&d->loop, &h->judge_idle);
    h->judge_check.data = h;
    controller_wake(h->beats);
    return h;
}

void heartbeat_on_leader(struct heartbeat *h, bool ready)
{
    if (ready == h->ready) {
        if (!ready)
            send_beats(h); /* a new leader elsewhere hears from us at once */
        return;
    }
    /* While we led we were as far as anybody. */
    if (h->ready && !ready)
        h->answered_ms = h->synced_ms = clock_boot_ms();
    h->was_synced |= ready;
    h->ready = ready;
    h->seen_n = 0;
    unreachable_release(&h->unreachable);
    if (!ready) {
        controller_rest(h->judging);
        controller_wake_in(h->beats, 0);
        return;
    }
    int64_t now = clock_boot_ms();
    note_leader(h);
    if (h->answered_by != 0)
        seen_of(h, h->answered_by)->last_ms = MAX(h->answered_ms, now - ELECTION_MAX_MS);
    h->answered_by = 0;
    judge_later(h, now);
}

/* Our leader, or a member that thinks it is, rests. */
static void follow_rest(struct heartbeat *h, int64_t from, struct consensus_position position)
{
    if (consensus_quiesce_follow(h->daemon->consensus, from, position))
        heartbeat_now(h);
    else
        send_beat(h, from, false);
}

void heartbeat_on_message(struct heartbeat *h, int64_t from, const void *data, size_t len)
{
    struct beat beat;
    struct err err;
    if (record_decode(&beat_type, data, len, false, &beat, &err) < 0) {
        log_warn("bus", "n%lld sent a malformed heartbeat: %s", (long long)from, err.msg);
        return;
    }
    int64_t now = clock_boot_ms();
    struct consensus_position position = {.term = beat.term, .index = beat.index};
    note_stopping(h, from, beat.stopping);
    if (!has_met(h, from))
        ARRAY_ADD(h->met, h->met_n) = from;
    if (beat.answer && position.term != 0)
        follow_rest(h, from, position);
    if (beat.answer && from == consensus_leader(h->daemon->consensus)) {
        note_leader(h);
        h->answered_ms = now;
        h->answered_by = from;
        h->leader_commit = beat.commit;
        record_free_list(&full_type, h->full, h->full_n);
        h->full = steal(&beat.full);
        h->full_n = beat.full_n;
        beat.full_n = 0;
    } else if (!beat.answer && h->ready) {
        struct seen *seen = seen_of(h, from);
        seen->last_ms = now;
        seen->heard = true;
        seen->is_short = beat.is_short;
        seen->free_bytes = beat.free_bytes;
        seen->offer = beat.offer;
        unreachable_take_report(&h->unreachable, from, &beat.pings);
        consensus_quiesce_heard(h->daemon->consensus, from, position);
        if (!consensus_is_quiesced(h->daemon->consensus)) /* else our next beat is the answer */
            send_beat(h, from, true);
    }
    record_release(&beat_type, &beat);
}

void heartbeat_now(struct heartbeat *h)
{
    send_beats(h);
}

void heartbeat_announce_stop(struct heartbeat *h)
{
    if (!h || !h->daemon->reach->addresses)
        return;
    h->stopping = true;
    int64_t leader = consensus_leader(h->daemon->consensus);
    if (leader != 0 && leader != h->daemon->id)
        send_beat(h, leader, false); /* a large cluster has more nodes than get it below */
    send_to_all(h);
}

bool heartbeat_is_short(const struct heartbeat *h, int64_t id)
{
    for (size_t i = 0; h->ready && i < h->seen_n; i++)
        if (h->seen[i].id == id)
            return h->seen[i].is_short;
    for (size_t i = 0; !h->ready && i < h->full_n; i++)
        if (h->full[i].id == id)
            return true;
    return false;
}

bool heartbeat_has_room(const struct heartbeat *h, int64_t id)
{
    for (size_t i = 0; i < h->seen_n; i++)
        if (h->seen[i].id == id)
            return h->seen[i].heard && !h->seen[i].is_short;
    return false;
}

int64_t heartbeat_offer_ms(const struct heartbeat *h, int64_t id)
{
    for (size_t i = 0; i < h->seen_n; i++) {
        const struct seen *seen = &h->seen[i];
        if (seen->id == id && seen->offer > 0 && clock_boot_ms() - seen->last_ms < ttl_ms(h, id) &&
            bus_is_connected(h->daemon->bus, id))
            return seen->offer - 1;
    }
    return -1;
}

int64_t heartbeat_free_bytes(const struct heartbeat *h, int64_t id)
{
    for (size_t i = 0; h->ready && i < h->seen_n; i++)
        if (h->seen[i].id == id)
            return h->seen[i].free_bytes;
    for (size_t i = 0; !h->ready && i < h->full_n; i++)
        if (h->full[i].id == id)
            return h->full[i].free_bytes;
    return 0;
}

bool heartbeat_is_synced(const struct heartbeat *h)
{
    if (h->ready)
        return true;
    return h->leader_commit > 0 && consensus_leader(h->daemon->consensus) != 0 &&
           clock_boot_ms() - h->answered_ms < ttl_ms(h, h->answered_by) &&
           store_index(h->daemon->store) >= h->leader_commit;
}

int64_t heartbeat_behind(const struct heartbeat *h)
{
    int64_t behind = h->leader_commit - store_index(h->daemon->store);
    return h->ready || behind < 0 ? 0 : behind;
}

int64_t heartbeat_out_of_contact_ms(const struct heartbeat *h)
{
    return h->ready ? 0 : clock_boot_ms() - h->answered_ms;
}

int64_t heartbeat_unsynced_ms(struct heartbeat *h)
{
    if (heartbeat_is_synced(h)) {
        h->was_synced = true;
        h->synced_ms = h->ready ? clock_boot_ms() : h->answered_ms;
    }
    if (h->ready)
        return 0;
    return h->was_synced ? clock_boot_ms() - h->synced_ms : INT64_MAX;
}

bool daemon_is_synced(const struct daemon *d)
{
    return d->member->heartbeat && heartbeat_is_synced(d->member->heartbeat);
}
