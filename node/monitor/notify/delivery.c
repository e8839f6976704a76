/* SPDX-License-Identifier: Apache-2.0 */
#include "node/monitor/notify/delivery.h"

#include "base/base.h"
#include "base/digest.h"
#include "base/fs/file.h"
#include "base/log.h"
#include "cluster/pki/identity.h"
#include "node/cluster/member/daemon_state_for_membership.h"
#include "node/cluster/member/propose.h"
#include "node/common/daemon.h"
#include "node/common/job_pools.h"
#include "node/monitor/notify/notification.h"
#include "node/security/trust/notifier_encryption.h"

#include <unistd.h>

struct courier {
    struct daemon *daemon;
    struct notifier notifier;
    struct notify_address address;
    struct notice notice;
    struct change_notifier_mark mark; /* the last one proposed; notifier_id 0: none is to be */
    char *marker;
    struct err err;
    struct notification_outcome outcome;
    courier_cb cb;
    void *arg;
};

static struct courier *courier_new(struct daemon *d, const struct notifier *notifier,
                                   const struct delivery *open, courier_cb cb, void *arg)
{
    struct courier *c = mem_alloc(1, sizeof(*c));
    *c = (struct courier){.daemon = d, .cb = cb, .arg = arg};
    record_copy(&notifier_type, notifier, &c->notifier);
    if (open) {
        struct delivery next = notifier->delivery; /* borrows */
        next.alerts = open->alerts;
        next.alerts_n = open->alerts_n;
        record_copy(&delivery_type, &next, &c->mark.delivery);
        c->mark.notifier_id = notifier->id;
    }
    return c;
}

static void end(struct courier *c)
{
    c->cb(c->arg, &c->err);
    record_release(&notifier_type, &c->notifier);
    record_release(&notify_address_type, &c->address);
    record_release(&notice_type, &c->notice);
    record_release(&change_notifier_mark_type, &c->mark);
    free(c->marker);
    free(c);
}

static void propose(struct courier *c, propose_cb cb)
{
    propose_change(c->daemon->member->propose, CHANGE_NOTIFIER_MARK, &c->mark, NULL,
                   PROPOSE_TIMEOUT_MS, cb, c);
}

static void note(struct courier *c, enum delivery_state state, propose_cb cb)
{
    struct delivery *delivery = &c->mark.delivery;
    c->mark.expected_stamp = delivery->stamp;
    random_bytes(&delivery->stamp, sizeof(delivery->stamp));
    delivery->state = state;
    delivery->at_ms = daemon_now_ms(c->daemon) + c->outcome.retry_after_ms;
    propose(c, cb);
}

/* Only we know the outcome, so we keep it until there is a leader to take it. */
static void on_outcome_noted(void *arg, const struct change_result *result)
{
    struct courier *c = arg;
    if (!c->daemon->stopping &&
        (result->err.code == ERR_UNKNOWN || result->err.code == ERR_UNAVAILABLE))
        propose(c, on_outcome_noted);
    else
        end(c);
}

static bool has_not_arrived(const struct courier *c)
{
    return c->err.code != 0 && c->err.code != ERR_UNKNOWN;
}

static void on_sent(void *arg)
{
    struct courier *c = arg;
    struct delivery *delivery = &c->mark.delivery;
    if (c->err.code == ERR_UNKNOWN)
        err_wrap(&c->err, "the notification may not have been delivered");
    if (c->outcome.partial)
        c->err.code = ERR_UNKNOWN;
    log_write(c->err.code ? LOG_LEVEL_WARN : LOG_LEVEL_INFO, "notify", "'%s' to %s: %s",
              c->notice.title, c->notifier.name, c->err.code ? c->err.msg : "sent");
    if (c->mark.notifier_id == 0 || !c->daemon->consensus) {
        end(c);
        return;
    }
    if (has_not_arrived(c)) {
        c->notifier.delivery.stamp = delivery->stamp;
        record_release(&delivery_type, delivery);
        record_copy(&delivery_type, &c->notifier.delivery, delivery);
    }
    free(delivery->problem);
    delivery->problem = c->err.code ? str_printf("from %s: %s", c->daemon->name, c->err.msg) : NULL;
    note(c,
         has_not_arrived(c) ? DELIVERY_RETRYING
         : c->err.code      ? DELIVERY_FAILED
                            : DELIVERY_OK,
         on_outcome_noted);
}

/* A disk that fails is no reason to keep silent. */
static void set_marker(const char *path, bool there)
{
    struct err ignored;
    if (path && there)
        file_write(path, "", 0, 0600, &ignored);
    else if (path && unlink(path) == 0)
        file_sync_parent(path, &ignored);
}

static void work(void *arg)
{
    struct courier *c = arg;
    if (atomic_load(&c->daemon->giving_up)) {
        err_set(&c->err, ERR_CANCELED, "this node is shutting down");
        return;
    }
    set_marker(c->marker, c->notice.problems_n > 0);
    bool waits_long = c->mark.notifier_id != 0 && delivery_waits_long(&c->notifier);
    notification_send(&c->notice, c->notifier.kind, &c->address,
                      waits_long ? &c->daemon->giving_up : NULL, &c->outcome, &c->err);
    if (has_not_arrived(c) && !c->outcome.partial)
        set_marker(c->marker, c->notice.problems_n == 0);
}

static void start(struct courier *c)
{
    struct daemon *d = c->daemon;
    if (atomic_load(&d->giving_up)) {
        work(c);
        on_sent(c);
        return;
    }
    daemon_job(d, POOL_NOTIFY, work, on_sent, c);
}

static void on_noted(void *arg, const struct change_result *result)
{
    struct courier *c = arg;
    if (result->err.code == 0) {
        start(c);
        return;
    }
    err_set(&c->err, ERR_UNAVAILABLE, "%s", result->err.msg);
    if (result->err.code == ERR_UNKNOWN)
        on_sent(c); /* takes the note back, should it be there */
    else
        end(c);
}

/* A time further ahead comes from a wrong clock. */
bool delivery_is_paused(const struct notifier *notifier, int64_t now_ms)
{
    const int64_t left_ms = notifier->delivery.at_ms - now_ms;
    return notifier->delivery.state == DELIVERY_RETRYING && left_ms > 0 &&
           left_ms <= NOTICE_RETRY_AFTER_MAX_MS;
}

bool delivery_waits_long(const struct notifier *notifier)
{
    return notifier->kind == NOTIFIER_MAIL && *str_or_empty(notifier->delivery.problem);
}

void delivery_send(struct daemon *d, const struct delivery_request *order)
{
    struct courier *c = courier_new(d, order->notifier, order->open, order->cb, order->arg);
    c->marker = str_copy(order->marker);
    record_copy(&notice_type, order->notice, &c->notice);
    notification_write(&c->notice, identity_cluster(d->identity), d->name, daemon_now_ms(d));
    if (notifier_encryption_open(d, &c->notifier, &c->address, &c->err) < 0)
        on_sent(c);
    else if (order->open)
        note(c, DELIVERY_SENDING, on_noted);
    else
        start(c);
}

void delivery_give_up(struct daemon *d, const struct notifier *notifier, courier_cb cb, void *arg)
{
    note(courier_new(d, notifier, &notifier->delivery, cb, arg), DELIVERY_FAILED, on_outcome_noted);
}
