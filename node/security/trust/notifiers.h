/* SPDX-License-Identifier: Apache-2.0 */
/*
 * notifiers - encrypts and decrypts the addresses of notifiers with the cluster key, because a
 * webhook's URL is a password. Loop thread.
 */
#ifndef WHERRY_NODE_SECURITY_TRUST_NOTIFIERS_H
#define WHERRY_NODE_SECURITY_TRUST_NOTIFIERS_H

#include "cluster/api/api_notify.h"

struct daemon;
struct seal_key;

/* Seal @address for the notifier @name into @ret. */
void notifier_seal(const struct seal_key *key, const char *name,
                   const struct notify_address *address, struct sealed *ret);

/* ERR_UNAVAILABLE, with what to do, when a restore has left @notifier without its address. */
int notifier_check_address(const struct notifier *notifier, struct err *err);

/* Open the address of @notifier. Fails while this node lacks the key. */
int notifier_open(struct daemon *d, const struct notifier *notifier, struct notify_address *ret,
                  struct err *err);

#endif
