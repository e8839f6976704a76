/* SPDX-License-Identifier: Apache-2.0 */
/*
 * lost_cluster_key - the key of a lost cluster, which opens the secrets in its backup files.
 *
 * The user gives the content of a node's identity/cluster.key (cluster/pki/keyring.h), or the
 * unlock key if the cluster was locked. Any thread that owns the store.
 */
#ifndef WHERRY_NODE_BACKUP_STATE_LOST_CLUSTER_KEY_H
#define WHERRY_NODE_BACKUP_STATE_LOST_CLUSTER_KEY_H

#include "cluster/pki/seal.h"
#include "store/store.h"

/* Find the key of the cluster in @store from @text. ERR_DENIED: @text does not give it. */
int old_key_find(struct store *store, const char *text, struct seal_key *ret, struct err *err);

#endif
