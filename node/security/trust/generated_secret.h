/* SPDX-License-Identifier: Apache-2.0 */
/*
 * generated_secret - the value of a secret that the cluster generates once and then keeps.
 *
 * A database keeps the password of its first start, so a value that exists is never replaced, not
 * even when it cannot be read. Any thread that owns the store.
 */
#ifndef WHERRY_NODE_SECURITY_TRUST_GENERATED_SECRET_H
#define WHERRY_NODE_SECURITY_TRUST_GENERATED_SECRET_H

#include "cluster/pki/seal.h"
#include "store/store.h"

/* Append the value of the secret that @wanted (base, generate) of @stack asks for to @out, which
 * the caller wipes. That is the one generated before, or else the one that the stack has under this
 * name from a file, or else new random letters and digits. ERR_INVALID: the length is out of range.
 * ERR_FAILED: the value exists but cannot be read. */
int generated_secret_value(struct store *store, const struct seal_key *key,
                           const struct content *wanted, const char *stack, struct buf *out,
                           struct err *err);

#endif
