/* SPDX-License-Identifier: Apache-2.0 */
/*
 * diagnose_copies - findings about replicated volumes that would not survive the loss of a
 * node.
 *
 * Pure; any thread.
 */
#ifndef WHERRY_NODE_MONITOR_STATUS_DIAGNOSE_COPIES_H
#define WHERRY_NODE_MONITOR_STATUS_DIAGNOSE_COPIES_H

#include "node/monitor/status/diagnose.h"

/* Return true if the volumes of @service are to be checked. */
typedef bool (*diagnose_wants_cb)(const void *arg, const struct service *service);

/* Add to @to the findings about the replicated volumes in @view. Only volumes that are mounted by a
 * service that @wants accepts are checked; if @wants is NULL, all volumes are checked. Each finding
 * is tagged with the stack of the service that mounts the volume. */
void diagnose_copies(const struct view *view, diagnose_wants_cb wants, const void *arg,
                     struct health_reply *to);

/* Return advice on how the copy on node @second can take over from the lost primary copy of
 * @volume. The text is meant to be appended to a sentence, and the caller frees it. Returns NULL if
 * the copy cannot take over, or if @second is NULL. */
char *diagnose_copies_way_out(const struct volume *volume, const struct node *second);

#endif
