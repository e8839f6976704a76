/* SPDX-License-Identifier: Apache-2.0 */
/*
 * cluster_survey - after a cluster is restored from a backup, find the data that the original
 * cluster left on this node (store/storage/surviving_data_report.h).
 *
 * Each node searches its disk (the "survey") and reports to the cluster what it has found. Data
 * that is only partly restored, or that was set aside as old, is not reported.
 */
#ifndef WHERRY_NODE_BACKUP_RESTORE_CLUSTER_SURVEY_H
#define WHERRY_NODE_BACKUP_RESTORE_CLUSTER_SURVEY_H

#include "store/storage/surviving_data_report.h"

struct controller;
struct err;
struct runtime;
struct store;

/* Fill @found with the data on this machine that belongs to the cluster whose state is @store.
 * Blocks; call it on the thread that owns the store. */
int cluster_survey_run(struct runtime *rt, struct store *store, struct change_data_found *found,
                       struct err *err);

/* If the restored cluster waits for this node's report, start a job of @c that searches the disk
 * and sends the report, unless @c is busy. Returns true while the report is still awaited, and the
 * caller should call again. Loop thread. */
bool cluster_survey_step(struct controller *c);

#endif
