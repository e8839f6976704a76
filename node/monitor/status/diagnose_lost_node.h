/* SPDX-License-Identifier: Apache-2.0 */
/*
 * diagnose_lost_node - advice on how to get data back from a backup when its node is down or
 * removed.
 */
#ifndef WHERRY_NODE_MONITOR_STATUS_DIAGNOSE_LOST_NODE_H
#define WHERRY_NODE_MONITOR_STATUS_DIAGNOSE_LOST_NODE_H

#include "cluster/api/api_health.h"

struct store;

/* Extend the advice of those @findings of diagnose_service() whose service lacks data that has a
 * good off-site backup: add its age and the command that restores it. The store's thread. */
void diagnose_lost(struct store *store, int64_t now_ms, struct health_reply *findings);

#endif
