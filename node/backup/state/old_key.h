/* SPDX-License-Identifier: Apache-2.0 */
/*
 * old_key - recovers the key of a lost cluster, which decrypts the secrets in its backup
 * files.
 *
 * The user gives the content of a node's identity/cluster.key (cluster/pki/keyring.h), or the
 * unlock key if the cluster was locked. Any thread that owns the store.
 */
#ifndef WHERRY_NODE_BACKUP_STATE_OLD_KEY_H
#define WHERRY_NODE_BACKUP_STATE_OLD_KEY_H

#include "cluster/pki/seal.h"
#include "store/store.h"

/* Derive the key of the cluster whose state is @store from @text, which is the content of
 * cluster.key or the unlock key, and put the result into *@ret. The caller wipes it with
 * seal_key_wipe(). Fails with ERR_DENIED if @text does not match that cluster. */
int old_key_find(struct store *store, const char *text, struct seal_key *ret, struct err *err);

#endif
