/* SPDX-License-Identifier: Apache-2.0 */
/*
 * usage_recorder - records what this node, its tasks and the sites of its ingress use.
 *
 *     usage_reading ─► this hour and the last, in memory ─► usage_archive, once an hour
 *
 * It takes samples while the node has tasks or serves sites, unless the cluster's setting is off,
 * and for 30 days after a query. An hour without a service or a site stays in memory, so an idle
 * node writes nothing. Loop thread.
 */
#ifndef WHERRY_NODE_MONITOR_USAGE_USAGE_RECORDER_H
#define WHERRY_NODE_MONITOR_USAGE_USAGE_RECORDER_H

#include "node/monitor/usage/usage_block.h"

struct daemon;

/* Start the recorder of @d, which must be in a cluster. */
void usage_recorder_start(struct daemon *d);

/* Gets the result of a query, which is borrowed for the call. */
typedef void (*usage_query_cb)(void *arg, const struct usage_block *block);

/* Add to a copy of the empty block @grid what this node has recorded, and pass that to @cb later.
 * @choice is copied. Its function is also called on a worker, and its argument must stay valid
 * until
 * @cb. The daemon must not be stopping. */
void usage_recorder_query(struct daemon *d, const struct usage_block *grid,
                          const struct usage_choice *choice, usage_query_cb cb, void *arg);

/* Fill in reply->now and reply->disk_total_bytes from the newest sample, and if @choice is not NULL
 * also reply->services with those that it wants. This counts as a query. */
void usage_recorder_describe_now(struct daemon *d, const struct usage_choice *choice,
                                 struct usage_reply *reply);

#endif
