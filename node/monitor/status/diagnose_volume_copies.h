/* SPDX-License-Identifier: Apache-2.0 */
/*
 * diagnose_volume_copies - findings about replicated volumes that would not survive the loss of a
 * node.
 *
 * Pure; any thread.
 */
#ifndef WHERRY_NODE_MONITOR_STATUS_DIAGNOSE_VOLUME_COPIES_H
#define WHERRY_NODE_MONITOR_STATUS_DIAGNOSE_VOLUME_COPIES_H

#include "node/monitor/status/diagnose.h"

typedef bool (*diagnose_wants_cb)(const void *arg, const struct service *service);

/* Add to @to the findings about those volumes of @view that a service mounts which @wants accepts;
 * with NULL, about all. Each has that service's stack. */
void diagnose_copies(const struct view *view, diagnose_wants_cb wants, const void *arg,
                     struct health_reply *to);

/* How the copy on @second can take over from the lost primary of @volume, as a new string that
 * continues a sentence. NULL if it cannot, or if @second is NULL. */
char *diagnose_copies_way_out(const struct volume *volume, const struct node *second);

#endif
