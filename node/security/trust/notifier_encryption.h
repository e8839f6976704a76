/* SPDX-License-Identifier: Apache-2.0 */
/*
 * notifier_encryption - encrypts and decrypts the addresses of notifiers with the cluster key,
 * because a webhook's URL works like a password. A notifier is a destination for the cluster's
 * alerts. Loop thread.
 */
#ifndef WHERRY_NODE_SECURITY_TRUST_NOTIFIER_ENCRYPTION_H
#define WHERRY_NODE_SECURITY_TRUST_NOTIFIER_ENCRYPTION_H

#include "cluster/api/api_notify.h"

struct daemon;
struct seal_key;

/* Encrypt the @address of the notifier @name with @key into @ret, which the caller releases. */
void notifier_encryption_seal(const struct seal_key *key, const char *name,
                              const struct notify_address *address, struct sealed *ret);

/* Return 0 if @notifier has an address. After a restore from a backup it may have none: then return
 * ERR_UNAVAILABLE with a message that says how to add it again. */
int notifier_encryption_check_address(const struct notifier *notifier, struct err *err);

/* Decrypt the address of @notifier into @ret, which the caller releases. Fails as
 * notifier_encryption_check_address() does, and while this node lacks the cluster key. */
int notifier_encryption_open(struct daemon *d, const struct notifier *notifier,
                             struct notify_address *ret, struct err *err);

#endif
