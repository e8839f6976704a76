/* SPDX-License-Identifier: Apache-2.0 */
/* diagnose_owners - findings about volumes whose stack is not known
 * (store/owner.h). */
#ifndef WHERRY_NODE_MONITOR_STATUS_DIAGNOSE_OWNERS_H
#define WHERRY_NODE_MONITOR_STATUS_DIAGNOSE_OWNERS_H

struct health_reply;
struct store;
struct token;

#include <stddef.h>

/* Add a note to @to for each volume whose owning stack is unknown, but whose name suggests a stack
 * to which one of the @n @tokens is limited. Such tokens may not use the volume. */
void diagnose_owners(struct store *store, const struct token *tokens, size_t n,
                     struct health_reply *to);

#endif
