/* SPDX-License-Identifier: Apache-2.0 */
/*
 * notify - watches the problems that `wherry status` would show, and sends alerts to the notifiers
 * (webhooks, chat services and mail addresses).
 *
 * The leader watches. While a message cannot be delivered, the first few other nodes watch too: the
 * leader may lack the key to decrypt the notifier's address, or be unable to reach the notifier.
 * The cluster's state records what was sent (delivery.h).
 *
 * Without a leader, nothing can be recorded in the state. In that case the first of the nodes that
 * still reach each other sends the alert, records it in a local file, and later reports the
 * recovery.
 *
 * A cluster without notifiers has no timer and no thread for this. Loop thread.
 */
#ifndef WHERRY_NODE_MONITOR_NOTIFY_NOTIFY_H
#define WHERRY_NODE_MONITOR_NOTIFY_NOTIFY_H

#include "cluster/api/api_notify.h"

struct daemon;
struct health_reply;
struct notify;
struct verb;

/* Start watching. @health is the API method cluster.health. */
struct notify *notify_new(struct daemon *d, const struct verb *health);

/* Fill @ret with the settings and delivery status of @notifier, without its secrets. The caller
 * releases @ret. */
void notify_describe(const struct notifier *notifier, int64_t now_ms, struct notifier_info *ret);

/* Add a warning to the health report @to for each notifier whose deliveries are failing. */
void notify_diagnose(struct daemon *d, struct health_reply *to);

#endif
