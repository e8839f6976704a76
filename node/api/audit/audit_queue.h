/* SPDX-License-Identifier: Apache-2.0 */
/*
 * audit_queue - reports the actions on this node to the audit trail (store/audit_trail.h).
 *
 * No call waits for its report, so a node can act without a leader. The actions wait in memory
 * until there is one. Loop thread.
 */
#ifndef WHERRY_NODE_API_AUDIT_AUDIT_QUEUE_H
#define WHERRY_NODE_API_AUDIT_AUDIT_QUEUE_H

struct daemon;
struct event;

enum {
    AUDIT_QUEUE_MAX = 1024,
    AUDIT_REPEAT_MS = 60000,
};

/* Start the controller, which does nothing until an action is added. */
void audit_queue_start(struct daemon *d);

/* Queue a copy of @action, unless it repeats its author's last action on that object within
 * AUDIT_REPEAT_MS. If AUDIT_QUEUE_MAX are waiting, it is only logged. This does nothing outside a
 * cluster, or below AUDIT_LEVEL. */
void audit_queue_add(struct daemon *d, const struct event *action);

#endif
