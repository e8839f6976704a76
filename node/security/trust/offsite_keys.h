/* SPDX-License-Identifier: Apache-2.0 */
/*
 * offsite_keys - the recovery key and the SSH key that a backup target gets.
 *
 * New ones are derived from the cluster key. So every node and every try arrives at the same keys
 * before anything is stored, and a repository that an interrupted try has created still opens. Loop
 * thread.
 */
#ifndef WHERRY_NODE_SECURITY_TRUST_OFFSITE_KEYS_H
#define WHERRY_NODE_SECURITY_TRUST_OFFSITE_KEYS_H

#include <stdbool.h>

struct daemon;
struct err;

/* Get the recovery key of the target @name or, with "", the one that all targets share. If there is
 * no such key and @or_next is set, get the key that a new target would have: that of the oldest
 * target, or a new one. Fails while this node lacks the cluster key. The caller frees *@ret_key. */
int offsite_keys_recovery(struct daemon *d, const char *name, bool or_next, char **ret_key,
                          struct err *err);

/* The cluster's own SSH key, as offsite_ssh_key() returns it. */
int offsite_keys_ssh(struct daemon *d, char **ret_private, char **ret_public, struct err *err);

#endif
