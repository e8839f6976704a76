/* SPDX-License-Identifier: Apache-2.0 */
/*
 * delivery - sends one notice to one notifier, at most once.
 *
 *     open the address ─► note it as sent ─► send ─► note the outcome
 *
 * The notice is recorded as sent first, so neither a crash nor a second node can send it twice.
 * That note is withdrawn if the notice has certainly not arrived. The price is that a node which
 * dies between the note and the request loses that notice.
 *
 * After a server has asked for a pause, the note's time is the end of that pause, so that every
 * node waits. Loop thread.
 */
#ifndef WHERRY_NODE_MONITOR_NOTIFY_DELIVERY_H
#define WHERRY_NODE_MONITOR_NOTIFY_DELIVERY_H

#include "node/monitor/notify/alerts.h"

struct daemon;

/* Called with the result. err->code is 0 when it arrived, and ERR_UNKNOWN when it must not be sent
 * again although not everybody may have it. Comes once, perhaps before delivery_send() returns. */
typedef void (*courier_cb)(void *arg, const struct err *err);

/* Everything is copied. With neither @open nor @marker nothing is noted. */
struct delivery_request {
    const struct notifier *notifier;
    const struct notice *notice; /* only its problems and resolved ones */
    const struct delivery *open; /* the note goes into the state: these alerts are open now */
    const char *marker; /* the note is this file, which exists from a problem until its end */
    courier_cb cb;
    void *arg;
};

/* True while the server of @notifier has asked to be left alone. */
bool delivery_is_paused(const struct notifier *notifier, int64_t now_ms);

/* True when the next message of @notifier, or the one being sent, gets
 * NOTICE_MAIL_RETRY_TIMEOUT_MS. Only mail after a failure does: while a message is being sent, no
 * other node takes over. */
bool delivery_waits_long(const struct notifier *notifier);

/* Carry out @order. */
void delivery_send(struct daemon *d, const struct delivery_request *order);

/* The problem that @notifier could not be told of is over: note that nobody has to try again. */
void delivery_give_up(struct daemon *d, const struct notifier *notifier, courier_cb cb, void *arg);

#endif
