/* SPDX-License-Identifier: Apache-2.0 */
#include "node/api/audit/audit_queue.h"

#include "base/base.h"
#include "base/log.h"
#include "base/time/clock.h"
#include "cluster/rpc/wire.h"
#include "node/api/daemon_state_for_api.h"
#include "node/cluster/member/daemon_state_for_membership.h"
#include "node/cluster/member/propose.h"
#include "node/common/controller.h"
#include "node/common/daemon.h"
#include "store/level.h"
#include "store/store.h"

#include <sys/param.h>

enum {
    RECENT_MAX = 32,
};

struct audit_queue {
    struct daemon *daemon;
    struct controller *controller;
    struct event *waiting; /* the oldest first */
    size_t waiting_n;
    /* So many of the first are in the report that is under way. It is repeated with the same
     * request ID until its outcome is known, so that it is applied once. */
    size_t reported_n;
    unsigned char request_id[REQUEST_ID_BYTES];
    struct event *recent; /* a ring of RECENT_MAX, or NULL. Its times are by clock_boot_ms() */
    size_t added;
};

static void on_reported(void *arg, const struct change_result *result)
{
    struct audit_queue *q = arg;
    controller_drop(q->controller);
    if (result->err.code != 0 && result->index == 0) { /* it was not applied */
        controller_back_off(q->controller);
        return;
    }
    if (result->err.code != 0)
        log_warn("audit", "cannot record %zu actions: %s", q->reported_n, result->err.msg);
    for (size_t i = 0; i < q->reported_n; i++)
        record_release(&event_type, &q->waiting[i]);
    q->waiting_n -= q->reported_n;
    memmove(q->waiting, q->waiting + q->reported_n, q->waiting_n * sizeof(*q->waiting));
    q->reported_n = 0;
    controller_reset_backoff(q->controller);
    if (q->waiting_n > 0)
        controller_wake(q->controller);
}

static void step(void *self)
{
    struct audit_queue *q = self;
    if (q->waiting_n == 0)
        return;
    if (q->reported_n == 0) {
        q->reported_n = MIN(q->waiting_n, AUDIT_REPORT_MAX);
        wire_new_request_id(q->request_id);
    }
    controller_hold(q->controller);
    propose_change(q->daemon->member->propose, CHANGE_AUDIT_REPORT,
                   &(struct change_audit_report){q->waiting, q->reported_n}, q->request_id,
                   PROPOSE_TIMEOUT_MS, on_reported, q);
}

static void log_unrecorded(const struct event *action)
{
    log_warn("audit", "not recorded: %s %s %s (by %s)", action->kind, action->object, action->text,
             action->author.name);
}

static void release(void *self)
{
    struct audit_queue *q = self;
    for (size_t i = 0; i < q->waiting_n; i++)
        log_unrecorded(&q->waiting[i]);
    q->daemon->verbs->audit = NULL;
    record_free_list(&event_type, q->waiting, q->waiting_n);
    record_free_list(&event_type, q->recent, MIN(q->added, RECENT_MAX));
    free(q);
}

static const struct controller_ops ops = {
    .flags = CONTROLLER_SERIAL,
    .retry_ms = 1000,
    .retry_max_ms = 10000,
    .step = step,
    .release = release,
};

void audit_queue_start(struct daemon *d)
{
    struct audit_queue *q = mem_alloc(1, sizeof(*q));
    q->daemon = d;
    q->controller = controller_new(d, &ops, q);
    d->verbs->audit = q;
}

static bool is_repeat(const struct audit_queue *q, const struct event *action)
{
    for (size_t back = 1; back <= MIN(q->added, RECENT_MAX); back++) {
        const struct event *last = &q->recent[(q->added - back) % RECENT_MAX];
        if (str_equal(last->author.name, action->author.name) &&
            str_equal(last->kind, action->kind) && str_equal(last->object, action->object))
            return str_equal(last->text, action->text) &&
                   clock_boot_ms() - last->at_ms < AUDIT_REPEAT_MS;
    }
    return false;
}

static void remember(struct audit_queue *q, const struct event *action)
{
    if (!q->recent)
        q->recent = mem_alloc(RECENT_MAX, sizeof(*q->recent));
    struct event *slot = &q->recent[q->added++ % RECENT_MAX];
    record_release(&event_type, slot);
    record_copy(&event_type, action, slot);
    slot->at_ms = clock_boot_ms();
}

void audit_queue_add(struct daemon *d, const struct event *action)
{
    struct audit_queue *q = d->verbs->audit;
    if (!q || !d->store || store_level(d->store) < AUDIT_LEVEL || is_repeat(q, action))
        return;
    remember(q, action);
    if (q->waiting_n >= AUDIT_QUEUE_MAX) {
        log_unrecorded(action);
        return;
    }
    record_copy(&event_type, action, &LIST_ADD(q->waiting));
    controller_wake(q->controller);
}
