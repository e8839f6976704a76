/* SPDX-License-Identifier: Apache-2.0 */
/*
 * generated_secret - the value of a secret that the cluster generates once and then keeps.
 *
 * A database keeps the password that it got at its first start. So an existing value is never
 * replaced, not even when it cannot be read. Any thread that owns the store.
 */
#ifndef WHERRY_NODE_SECURITY_TRUST_GENERATED_SECRET_H
#define WHERRY_NODE_SECURITY_TRUST_GENERATED_SECRET_H

#include "cluster/pki/seal.h"
#include "store/store.h"

/* Append the value of a generated secret of @stack to @out, which the caller wipes. wanted->base is
 * the secret's name, and wanted->generate is its length. If the stack already has a secret of this
 * name, generated or from a file, its value is used. Otherwise the value is new random letters and
 * digits. Returns ERR_INVALID if the length is out of range, and ERR_FAILED if the value exists but
 * cannot be read. */
int generated_secret_value(struct store *store, const struct seal_key *key,
                           const struct content *wanted, const char *stack, struct buf *out,
                           struct err *err);

#endif
