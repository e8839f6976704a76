/* SPDX-License-Identifier: Apache-2.0 */
/*
 * project_encryption - encrypts and decrypts the "project" of a stack: the copy of its Compose
 * files that the cluster stores (stored_project.h).
 *
 * Like a secret, a project is encrypted with its own key, and that key is encrypted with the
 * cluster key. Both ciphertexts are bound to the stack's name. To "seal" is to encrypt, and to
 * "open" is to decrypt. Loop thread.
 */
#ifndef WHERRY_NODE_SECURITY_TRUST_PROJECT_ENCRYPTION_H
#define WHERRY_NODE_SECURITY_TRUST_PROJECT_ENCRYPTION_H

#include "cluster/pki/seal.h"
#include "store/store.h"

struct daemon;

/* Encrypt @plain, the project of @stack, into the empty @ret. @ret stays empty if @plain is empty,
 * if this node has no cluster key, or if the cluster cannot store projects yet. A deploy works
 * without a stored project. */
void project_encryption_seal(struct daemon *d, const char *stack, const struct bytes *plain,
                             struct sealed_project *ret);

/* Decrypt @sealed, a project of @stack, with the cluster key @key. The result is appended to @out,
 * which the caller wipes. This may be called from any thread. */
int project_encryption_open(const struct seal_key *key, const char *stack,
                            const struct sealed_project *sealed, struct buf *out, struct err *err);

#endif
