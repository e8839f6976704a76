/* SPDX-License-Identifier: Apache-2.0 */
/*
 * project_encryption - encrypt and decrypt the stored project of a stack (stored_project.h).
 *
 * Like a secret, it is encrypted with a key of its own, which is encrypted with the cluster key.
 * Both are bound to the stack's name. Loop thread.
 */
#ifndef WHERRY_NODE_SECURITY_TRUST_PROJECT_ENCRYPTION_H
#define WHERRY_NODE_SECURITY_TRUST_PROJECT_ENCRYPTION_H

#include "cluster/pki/seal.h"
#include "store/store.h"

struct daemon;

/* Seal @plain for @stack into the empty @ret. That stays empty if there is nothing to seal, or if
 * this node has no cluster key or the cluster cannot store it yet: a deploy works without it. */
void stored_projects_seal(struct daemon *d, const char *stack, const struct bytes *plain,
                          struct sealed_project *ret);

/* Append the project of @stack to @out, which the caller wipes. The error says why not. */
int stored_projects_open(struct daemon *d, const struct stack *stack, struct buf *out,
                         struct err *err);

#endif
