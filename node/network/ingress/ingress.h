/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ingress - serves the cluster's web sites on this node, through HAProxy.
 *
 *     store ─► routes (loop) ─► haproxy_sync (a thread of its own) ─► HAProxy ─► tasks anywhere
 *
 * HAProxy runs while a service has a route (a web address) and no service publishes port 80 or 443
 * itself. Otherwise the ingress uses no thread, no timer and no file. Loop thread.
 */
#ifndef WHERRY_NODE_NETWORK_INGRESS_INGRESS_H
#define WHERRY_NODE_NETWORK_INGRESS_INGRESS_H

#include <stdint.h>

struct daemon;
struct drain_message;
struct err;
struct ingress;

/* Start the ingress. Do not call this on a witness (a node that only votes). */
void ingress_start(struct daemon *d);

/* Schedule an update of HAProxy because the store's @tables (a set of TABLE_BIT()) have changed.
 * Pass 0 if the set of reachable nodes may have changed. This function and the functions below
 * accept a NULL @ingress. */
void ingress_on_change(struct ingress *ingress, uint64_t tables);

/* Fill @answer with the requests and streams that this node still has open with the task in
 * @question, which is about to be stopped. Returns false if HAProxy has not yet been updated to the
 * state at the Raft log index question->index. This is a drain_ingress_cb
 * (node/task/agent/task_drain.h). */
bool ingress_answer_drain(struct daemon *d, const struct drain_message *question,
                          struct drain_message *answer);

/* Told after each update of HAProxy. While it serves the web UI, it expects that at the socket
 * @path, as the user @uid. Otherwise @path is NULL. An error counts as the ingress's, which tries
 * again. */
typedef int (*ingress_ui_cb)(void *arg, const char *path, unsigned uid, struct err *err);

/* Have @cb called from now on. */
void ingress_watch_ui(struct ingress *ingress, ingress_ui_cb cb, void *arg);

/* Return true while HAProxy runs on this node. */
bool ingress_serves(const struct ingress *ingress);

/* Return the error that keeps this node from serving all routes as configured, or "" if there is
 * none. Borrowed. */
const char *ingress_problem(const struct ingress *ingress);

/* Have HAProxy replaced soon if its program or a library has been updated. This also happens when
 * the daemon starts, and once a minute. */
void ingress_check_for_update(struct ingress *ingress);

/* Return why an outdated HAProxy could not be replaced and still serves, or "". It is borrowed. */
const char *ingress_update_problem(const struct ingress *ingress);

#endif
