/* SPDX-License-Identifier: Apache-2.0 */
/*
 * diagnose_lost - advice on how to get data back from a backup when its node is down or
 * removed.
 */
#ifndef WHERRY_NODE_MONITOR_STATUS_DIAGNOSE_LOST_H
#define WHERRY_NODE_MONITOR_STATUS_DIAGNOSE_LOST_H

#include "cluster/api/api_health.h"

struct store;

/* Extend the advice in @findings, which come from diagnose_service(). If a service lacks data that
 * has a good off-site backup, add the backup's age and the command that restores it. Call this on
 * the thread that owns @store. */
void diagnose_lost(struct store *store, int64_t now_ms, struct health_reply *findings);

#endif
