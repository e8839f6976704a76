/* SPDX-License-Identifier: Apache-2.0 */
/*
 * status_text - what `wherry status` prints: first what needs somebody, the worst on top, then the
 * cluster in a few lines. Pure.
 */
#ifndef WHERRY_CLI_CLUSTER_STATUS_TEXT_H
#define WHERRY_CLI_CLUSTER_STATUS_TEXT_H

#include "cluster/api/api.h"

struct buf;

/* Append it all. @now_ms is wall time. What was found is broken into lines of @width columns; 0: it
 * is not. */
void status_text(const struct status_reply *status, const struct health_reply *health,
                 int64_t now_ms, size_t width, struct buf *out);

/* Append only the findings that are more than notes; nothing when all is well. */
void status_text_findings(const struct health_reply *health, size_t width, struct buf *out);

/* Append what the cluster can lose: "3: survives the loss of any one". */
void status_text_voters(const struct status_reply *status, struct buf *out);

#endif
