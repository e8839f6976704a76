/* SPDX-License-Identifier: Apache-2.0 */
/*
 * target_encryption - encrypts and decrypts the credentials and recovery keys of backup
 * targets with the cluster key. A target is a place outside the cluster that stores backups, and
 * its recovery key encrypts those backups. Loop thread.
 */
#ifndef WHERRY_NODE_SECURITY_TRUST_TARGET_ENCRYPTION_H
#define WHERRY_NODE_SECURITY_TRUST_TARGET_ENCRYPTION_H

#include "base/offsite/offsite_access.h"
#include "store/offsite/offsite.h"

struct daemon;
struct seal_key;

/* Encrypt @access, the credentials and recovery key of the target @name, with @key into @ret, which
 * the caller releases. Any thread. */
void target_encryption_seal(const struct seal_key *key, const char *name,
                            const struct offsite_access *access, struct sealed *ret);

/* Decrypt the credentials and recovery key of @target into @ret, which the caller wipes. Fails
 * while this node lacks the cluster key, and with ERR_UNAVAILABLE if the target has no credentials
 * because the cluster was restored from a file. */
int target_encryption_open(struct daemon *d, const struct offsite_target *target,
                           struct offsite_access *ret, struct err *err);

#endif
