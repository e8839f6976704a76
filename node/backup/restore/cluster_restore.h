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

/* Called when the restore has ended. If err->code is 0, the callback may take ownership of the
 * contents of @info by copying the struct and zeroing the original. */
typedef void (*cluster_restore_cb)(void *arg, const struct err *err,
                                   struct cluster_restore_info *info);

/* Start to restore a cluster as @request (copied) describes. @cb is called exactly once, perhaps
 * before this function returns. */
void cluster_restore_begin(struct daemon *d, const struct cluster_restore_request *request,
                           cluster_restore_cb cb, void *arg);

/* Fill *@ret with a description of the restore that created the cluster in @store. Fails with
 * ERR_NOTFOUND if the state records no such restore. */
int cluster_restore_describe(struct store *store, struct cluster_restore_info *ret,
                             struct err *err);

#endif
