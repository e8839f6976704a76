/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ingress - serves the cluster's web sites on this node, through HAProxy.
 *
 *     store ─► routes (loop) ─► haproxy_sync (a thread of its own) ─► HAProxy ─► tasks anywhere
 *
 * HAProxy runs while a service has a route and none publishes port 80 or 443 itself. Until then
 * there is no thread, no timer and no file. Loop thread.
 */
#ifndef WHERRY_NODE_NETWORK_INGRESS_INGRESS_H
#define WHERRY_NODE_NETWORK_INGRESS_INGRESS_H

#include <stdbool.h>
#include <stdint.h>

struct daemon;
struct drain_message;
struct ingress;

/* Begin, on a node that is not a witness. */
void ingress_start(struct daemon *d);

/* These tables changed (a set of TABLE_BIT()); 0 means that the set of reachable nodes may have
 * changed. @ingress may be NULL, here and below. */
void ingress_on_change(struct ingress *ingress, uint64_t tables);

/* A drain_ingress_cb (node/task/agent/task_drain.h). */
bool ingress_answer_drain(struct daemon *d, const struct drain_message *question,
                          struct drain_message *answer);

/* True while HAProxy runs here. */
bool ingress_serves(const struct ingress *ingress);

/* What keeps this node from serving all routes as the state has them; "": nothing. Borrowed. */
const char *ingress_problem(const struct ingress *ingress);

#endif
