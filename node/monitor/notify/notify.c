/* SPDX-License-Identifier: Apache-2.0 */
#include "node/monitor/notify/notify.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/reason.h"
#include "base/time/zone.h"
#include "cluster/bus/bus.h"
#include "cluster/raft/consensus.h"
#include "node/cluster/call/call.h"
#include "node/cluster/member/heartbeat.h"
#include "node/common/controller.h"
#include "node/common/daemon.h"
#include "node/monitor/notify/delivery.h"
#include "node/monitor/status/diagnose.h"

#include <sys/param.h>

enum {
    SOON_MS = 1000,
    LOOKS = 3, /* within rules.after_ms */
    LOOK_MAX_MS = 20000,
    LOOK_MEMBER_MS = 200, /* each look has every node call every other one */
    RETRY_MAX_MS = 300000,
    STAND_INS = 3,
    ALONE_MS = 5000, /* nodes that start need a moment to find each other */
};

/* One message at a time, with growing pauses after failures. */
struct lane {
    bool busy;
    int64_t pause_ms, next_ms;
};

/* What this node keeps in memory for a notifier. */
struct watch {
    struct watch *next;
    int64_t notifier_id;
    struct sightings sightings;
    struct lane findings, quorum;
    bool told_no_quorum;
};

struct notify {
    struct daemon *daemon;
    const struct verb *health;
    struct controller *controller;
    struct watch *watches;
    bool asking;
    bool no_quorum;
    int64_t quorum_ms; /* since when that is as it is */
};

static char *marker_of(const struct daemon *d, const struct notifier *row)
{
    return str_printf("%s/no-quorum-told.%" PRId64, d->data_dir, row->id);
}

static struct watch *watch_of(struct notify *n, const struct notifier *row)
{
    for (struct watch *w = n->watches; w; w = w->next)
        if (w->notifier_id == row->id)
            return w;
    cleanup_free char *marker = marker_of(n->daemon, row);
    struct watch w = {
        .next = n->watches, .notifier_id = row->id, .told_no_quorum = file_exists(marker)};
    n->watches = mem_copy(&w, sizeof(w));
    return n->watches;
}

static bool lane_enter(struct lane *lane)
{
    if (lane->busy || clock_boot_ms() < lane->next_ms)
        return false;
    lane->busy = true;
    return true;
}

static void on_lane_free(void *arg, const struct err *err)
{
    struct lane *lane = arg;
    lane->busy = false;
    lane->pause_ms = err->code ? MIN(2 * lane->pause_ms + 1000, RETRY_MAX_MS) : 0;
    lane->next_ms = clock_boot_ms() + lane->pause_ms;
}

static bool is_quiet(const struct daemon *d, const struct notifier_rules *rules)
{
    struct zone zone = {0};
    struct err err;
    bool quiet = zone_load(str_or_empty(rules->time_zone), &zone, &err) == 0 &&
                 alerts_is_quiet(rules->quiet, &zone, daemon_now_ms(d)) == 1;
    zone_release(&zone);
    return quiet;
}

/* How many nodes that could send come before us. @missing gets those we do not reach. */
static size_t count_ahead(struct daemon *d, struct buf *missing)
{
    struct node *nodes;
    size_t n, ahead = 0;
    store_list(d->store, TABLE_NODE, BY_NONE, 0, &nodes, &n);
    for (size_t i = 0; i < n; i++)
        if (nodes[i].id == d->id || bus_is_connected(d->bus, nodes[i].id))
            ahead += nodes[i].id < d->id && !nodes[i].witness;
        else if (missing)
            buf_printf(missing, "%s%s", missing->len ? ", " : "", nodes[i].name);
    record_free_list(&node_type, nodes, n);
    return ahead;
}

/* --- without a leader ---------------------------------------------------------------------- */

static void on_quorum_told(void *arg, const struct err *err)
{
    struct watch *w = arg;
    if (err->code == 0 || err->code == ERR_UNKNOWN)
        w->told_no_quorum = !w->told_no_quorum;
    on_lane_free(&w->quorum, err);
}

static void tell_quorum(struct notify *n, const struct notifier *row, struct watch *w)
{
    struct daemon *d = n->daemon;
    cleanup_buf struct buf missing = BUF_INIT;
    cleanup_buf struct buf text = BUF_INIT;
    int64_t lasted_ms = clock_boot_ms() - n->quorum_ms;
    if (w->told_no_quorum == n->no_quorum || lasted_ms < MAX(row->rules.after_ms, ALONE_MS) ||
        (n->no_quorum && count_ahead(d, &missing) > 0) ||
        (!row->rules.wake && is_quiet(d, &row->rules)) || !lane_enter(&w->quorum))
        return;
    buf_printf(
        &text,
        "%s cannot find a leader and cannot make changes; running containers are not affected",
        d->name);
    if (missing.len > 0)
        buf_printf(&text, ". It cannot reach %.300s", missing.data);
    char advice[] = "bring the other nodes back; if they are permanently lost, see 'wherry help "
                    "cluster recover'";
    struct alert alert = {.level = (char[]){FINDING_BROKEN},
                          .kind = (char[]){"cluster"},
                          .text = text.data,
                          .advice = advice,
                          .reason = (char *)(uintptr_t)reason_name(REASON_NO_LEADER),
                          .since_ms = n->no_quorum ? daemon_now_ms(d) - lasted_ms : 0};
    struct notice notice = {.problems = &alert,
                            .problems_n = n->no_quorum,
                            .resolved = &alert,
                            .resolved_n = !n->no_quorum};
    cleanup_free char *marker = marker_of(d, row);
    delivery_send(d, &(struct delivery_request){row, &notice, .marker = marker,
                                                .cb = on_quorum_told, .arg = w});
}

/* --- with one ------------------------------------------------------------------------------ */

static bool is_ours(struct daemon *d, const struct notifier *row)
{
    cleanup_of(notifier_info) struct notifier_info info = {0};
    if (row->address.data.len == 0 || !daemon_is_synced(d))
        return false;
    notify_describe(row, daemon_now_ms(d), &info);
    return consensus_is_ready(d->consensus) ||
           (*str_or_empty(info.problem) && info.state != DELIVERY_FAILED &&
            count_ahead(d, NULL) < STAND_INS);
}

static void tell_findings(struct notify *n, const struct notifier *row,
                          const struct health_reply *health)
{
    struct daemon *d = n->daemon;
    struct watch *w = watch_of(n, row);
    cleanup_of(notice) struct notice notice = {0};
    cleanup_of(delivery) struct delivery open = {0};
    cleanup_of(notifier_info) struct notifier_info info = {0};
    int64_t now_ms = daemon_now_ms(d);
    notify_describe(row, now_ms, &info);
    alerts_judge(row, health, now_ms, is_quiet(d, &row->rules), &w->sightings, &notice, &open);
    if (notice.problems_n + notice.resolved_n > 0) {
        if (info.state != DELIVERY_SENDING && !delivery_is_paused(row, now_ms) &&
            lane_enter(&w->findings))
            delivery_send(d, &(struct delivery_request){row, &notice, &open, .cb = on_lane_free,
                                                        .arg = &w->findings});
    } else if (info.state == DELIVERY_RETRYING && w->sightings.seen_n <= open.alerts_n &&
               now_ms - w->sightings.since_ms >= row->rules.after_ms && lane_enter(&w->findings)) {
        delivery_give_up(d, row, on_lane_free, &w->findings);
    }
}

static void on_health(struct api_call *c, struct reply *reply)
{
    struct daemon *d = c->daemon;
    cleanup_of(health_reply) struct health_reply health = {0};
    struct notifier *rows = NULL;
    size_t rows_n = 0;
    struct err err;
    d->notify->asking = false;
    if (!d->stopping && reply->code == 0 &&
        record_decode(&health_reply_type, reply->body.data, reply->body.len, false, &health,
                      &err) == 0)
        store_list(d->store, TABLE_NOTIFIER, BY_NONE, 0, &rows, &rows_n);
    for (size_t i = 0; i < rows_n; i++)
        if (is_ours(d, &rows[i]))
            tell_findings(d->notify, &rows[i], &health);
    record_free_list(&notifier_type, rows, rows_n);
    free(c);
}

static void ask_health(struct notify *n)
{
    struct api_call call = {.daemon = n->daemon,
                            .answer = on_health,
                            .verb = n->health,
                            .caller.trusted = true,
                            .local = true,
                            .parts = true};
    n->asking = true;
    n->health->handler(mem_copy(&call, sizeof(call)), &(struct empty){0});
}

static void step(void *self)
{
    struct notify *n = self;
    struct daemon *d = n->daemon;
    struct notifier *rows;
    size_t rows_n;
    int64_t look_ms = LOOK_MAX_MS;
    bool watches = false;
    if (n->no_quorum != (consensus_leader(d->consensus) == 0)) {
        n->no_quorum = !n->no_quorum;
        n->quorum_ms = clock_boot_ms();
    }
    store_list(d->store, TABLE_NOTIFIER, BY_NONE, 0, &rows, &rows_n);
    for (size_t i = 0; i < rows_n && !d->removed && !d->is_copy; i++) {
        struct watch *w = watch_of(n, &rows[i]);
        look_ms = MIN(look_ms, rows[i].rules.after_ms / LOOKS);
        if (rows[i].rules.stacks_n == 0)
            tell_quorum(n, &rows[i], w);
        if (is_ours(d, &rows[i]))
            watches = true;
        else
            record_release(&sightings_type, &w->sightings);
    }
    record_free_list(&notifier_type, rows, rows_n);
    int64_t least_ms = LOOK_MEMBER_MS * (store_count(d->store, TABLE_NODE) + 1);
    if (rows_n > 0)
        controller_wake_in(n->controller, MAX(look_ms, least_ms));
    if (watches && !n->asking)
        ask_health(n);
}

static void release(void *self)
{
    struct notify *n = self;
    while (n->watches) {
        struct watch *w = n->watches;
        n->watches = w->next;
        record_release(&sightings_type, &w->sightings);
        free(w);
    }
    free(n);
}

static const struct controller_ops ops = {
    .tables = TABLE_BIT(TABLE_NOTIFIER),
    .gather_ms = SOON_MS,
    .step = step,
    .release = release,
};

struct notify *notify_new(struct daemon *d, const struct verb *health)
{
    struct notify *n = mem_alloc(1, sizeof(*n));
    *n = (struct notify){.daemon = d, .health = health, .quorum_ms = clock_boot_ms()};
    n->controller = controller_new(d, &ops, n);
    if (store_count(d->store, TABLE_NOTIFIER) > 0)
        controller_wake(n->controller);
    return n;
}
