/* SPDX-License-Identifier: Apache-2.0 */
/*
 * offsite_keys - provides the keys of a backup target (a place outside the cluster that stores
 * backups): the recovery key, which encrypts the backups, and the SSH key for logging in.
 *
 * New keys are derived from the cluster key. So every node and every attempt computes the same keys
 * before anything is stored, and a backup repository that an interrupted attempt has created can
 * still be opened. Loop thread.
 */
#ifndef WHERRY_NODE_SECURITY_TRUST_OFFSITE_KEYS_H
#define WHERRY_NODE_SECURITY_TRUST_OFFSITE_KEYS_H

struct daemon;
struct err;

/* Get the recovery key of the target @name. If @name is "", get the key that all targets share. If
 * there is no such key and @or_next is set, get the key that a new target would have, which is the
 * oldest target's key, or else a new key. Fails while this node lacks the cluster key. The caller
 * frees *@ret_key. */
int offsite_keys_recovery(struct daemon *d, const char *name, bool or_next, char **ret_key,
                          struct err *err);

/* Get the cluster's SSH key: the private key in OpenSSH's format, and the public key as a line for
 * authorized_keys. The caller frees both. */
int offsite_keys_ssh(struct daemon *d, char **ret_private, char **ret_public, struct err *err);

#endif
