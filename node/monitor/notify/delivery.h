/* SPDX-License-Identifier: Apache-2.0 */
/*
 * delivery - sends one notice (an alert message) to one notifier, at most once.
 *
 *     decrypt the notifier's address ─► record the notice as sent ─► send ─► record the outcome
 *
 * The notice is recorded as sent first, so neither a crash nor a second node can send it twice.
 * The record is withdrawn if the notice has certainly not arrived. The price is that the notice is
 * lost if the node dies after recording it and before sending it.
 *
 * If a server asks for a pause (Retry-After), the record's time is set to the end of the pause, so
 * that every node waits. Loop thread.
 */
#ifndef WHERRY_NODE_MONITOR_NOTIFY_DELIVERY_H
#define WHERRY_NODE_MONITOR_NOTIFY_DELIVERY_H

#include "node/monitor/notify/alerts.h"

struct daemon;

/* Receives the result. err->code is 0 if the notice arrived. It is ERR_UNKNOWN if some recipients
 * may lack the notice, but the notice must not be sent again. Called once, perhaps before
 * delivery_send() returns. */
typedef void (*courier_cb)(void *arg, const struct err *err);

/* The arguments of delivery_send(), which copies them. If @open and @marker are both NULL, the
 * delivery is not recorded. */
struct delivery_request {
    const struct notifier *notifier;
    const struct notice *notice; /* only its lists of new and resolved problems are needed */
    /* If set, record the delivery in the cluster's state, with these alerts as unresolved. */
    const struct delivery *open;
    /* If set, record the delivery with a file at this path. The file is created when a problem is
     * sent, and deleted when its resolution is sent. */
    const char *marker;
    courier_cb cb;
    void *arg;
};

/* Return true during a pause that the server of @notifier has asked for. */
bool delivery_is_paused(const struct notifier *notifier, int64_t now_ms);

/* Return true if the current or next message to @notifier has the long timeout
 * NOTICE_MAIL_RETRY_TIMEOUT_MS. Only mail after a failed attempt has it, because no other node can
 * take over while a message is being sent. */
bool delivery_waits_long(const struct notifier *notifier);

/* Send order->notice to order->notifier, and call order->cb with the result. */
void delivery_send(struct daemon *d, const struct delivery_request *order);

/* Record the pending delivery to @notifier as failed, so that no node tries it again, then call
 * @cb. Use this when the problem that could not be reported is over. */
void delivery_give_up(struct daemon *d, const struct notifier *notifier, courier_cb cb, void *arg);

#endif
