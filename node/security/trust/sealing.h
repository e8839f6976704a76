/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sealing - encrypts and decrypts the confidential values in the cluster's state with the cluster
 * key. store/secret/sealed_value.h lists their kinds. To "close" or "seal" a value is to encrypt
 * it, and to "open" it is to decrypt it. Any thread that owns the store may call these functions.
 */
#ifndef WHERRY_NODE_SECURITY_TRUST_SEALING_H
#define WHERRY_NODE_SECURITY_TRUST_SEALING_H

#include "cluster/pki/seal.h"
#include "store/secret/sealed_value.h"

/* Encrypt the @len bytes at @data into @ret. The result is bound to @kind and to @name, the name of
 * the record that will store it. */
void sealing_close(const struct seal_key *key, enum sealed_kind kind, const char *name,
                   const void *data, size_t len, struct sealed *ret);

/* Decrypt a @value that sealing_close() made with the same @kind and @name, and append it to @out,
 * which the caller wipes. Returns ERR_DENIED if it cannot be decrypted. */
int sealing_open(const struct seal_key *key, enum sealed_kind kind, const char *name,
                 const struct sealed *value, struct buf *out, struct err *err);

/* Decrypt all values of @kind in @store with the key @now, encrypt them with @next, and add them to
 * @change. The caller releases @change, even after a failure. */
int sealing_rotate(struct store *store, enum sealed_kind kind, const struct seal_key *now,
                   const struct seal_key *next, struct change_key_set *change, struct err *err);

#endif
