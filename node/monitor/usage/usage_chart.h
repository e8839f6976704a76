/* SPDX-License-Identifier: Apache-2.0 */
/*
 * usage_chart - chooses the steps of a query, and turns what the nodes have answered into lines.
 * Pure.
 */
#ifndef WHERRY_NODE_MONITOR_USAGE_USAGE_CHART_H
#define WHERRY_NODE_MONITOR_USAGE_USAGE_CHART_H

#include "node/monitor/usage/usage_block.h"

enum {
    USAGE_CHART_BUSIEST = 5,
};

/* Fill @ret with an empty block for the time of @request, as far as history can exist for it at
 * @now_ms. Its steps are no shorter than those that are kept of that time. Fails with ERR_INVALID.
 */
int usage_chart_init(const struct usage_history_request *request, int64_t now_ms,
                     struct usage_block *ret, struct err *err);

/* Fill the times, lines and marks of @reply from @block. It gets all nodes, and the
 * USAGE_CHART_BUSIEST services and sites by each of CPU, memory, restarts, requests, errors and
 * latency. */
void usage_chart_describe(const struct usage_block *block, int64_t now_ms,
                          struct usage_history_reply *reply);

#endif
