/* SPDX-License-Identifier: Apache-2.0 */
/*
 * restarts - reports this node's processes that need a restart, because their program or one of
 * their libraries has been updated.
 *
 * The ingress replaces HAProxy by itself, so only a failure is reported, as a warning. A restart of
 * the daemon or of wireguard-go interrupts something, and is left to the admin. Those are notes,
 * because every upgrade passes through that state. Shims are left out: they have no libraries, and
 * are meant to outlive upgrades. Loop thread.
 */
#ifndef WHERRY_NODE_API_CLUSTER_RESTARTS_H
#define WHERRY_NODE_API_CLUSTER_RESTARTS_H

struct daemon;
struct health_reply;

/* Add the findings to @reply, and have the ingress check HAProxy again. */
void restarts_diagnose(struct daemon *d, struct health_reply *reply);

#endif
