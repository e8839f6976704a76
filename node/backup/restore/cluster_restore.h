/* SPDX-License-Identifier: Apache-2.0 */
/*
 * cluster_restore - create a cluster on this machine from an off-site backup.
 *
 *     get the SFTP server's keys ─► choose and read the state ─► node/backup/state/restore.h
 *
 * Nothing changes on this machine before the last step. Loop thread.
 */
#ifndef WHERRY_NODE_BACKUP_RESTORE_CLUSTER_RESTORE_H
#define WHERRY_NODE_BACKUP_RESTORE_CLUSTER_RESTORE_H

#include "cluster/api/api_cluster_restore.h"

struct daemon;
struct store;

/* With err->code 0, the callback may take @info over with a copy of the struct and zero it. */
typedef void (*cluster_restore_cb)(void *arg, const struct err *err,
                                   struct cluster_restore_info *info);

/* @request is copied. @cb is called exactly once, perhaps before this returns. */
void cluster_restore_begin(struct daemon *d, const struct cluster_restore_request *request,
                           cluster_restore_cb cb, void *arg);

/* Describe the restore that created the cluster in @store. ERR_NOTFOUND: there is none. */
int cluster_restore_describe(struct store *store, struct cluster_restore_info *ret,
                             struct err *err);

#endif
