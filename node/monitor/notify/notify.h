/* SPDX-License-Identifier: Apache-2.0 */
/*
 * notify - watches what `wherry status` would show, and tells the notifiers.
 *
 * The leader watches. While a message cannot be delivered, the first few other members watch too:
 * the leader may be locked, or have no way out. The state says what was sent (delivery.h).
 *
 * Without a leader nothing can be agreed on. Then the first of the members that still reach each
 * other says so, keeps a file as its note, and says when it is over.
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

/* Begin. @health is the verb cluster.health. */
struct notify *notify_new(struct daemon *d, const struct verb *health);

/* What users may know of @notifier. The caller releases @ret. */
void notify_describe(const struct notifier *notifier, int64_t now_ms, struct notifier_info *ret);

/* Add a finding for each notifier that cannot be told. */
void notify_diagnose(struct daemon *d, struct health_reply *to);

#endif
