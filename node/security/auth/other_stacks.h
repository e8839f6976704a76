/* SPDX-License-Identifier: Apache-2.0 */
/*
 * other_stacks - keeps the names of other stacks from a token that is limited to stacks, in the
 * cases where caller_sees() has no stack to ask about. Loop thread.
 */
#ifndef WHERRY_NODE_SECURITY_AUTH_OTHER_STACKS_H
#define WHERRY_NODE_SECURITY_AUTH_OTHER_STACKS_H

#include "store/owner.h"

struct caller;
struct err;

/* Return true if the volume or network @name belongs to a stack that @caller does not see. That
 * stack may have been removed. */
bool other_stacks_own(struct store *store, const struct caller *caller, enum owned_kind kind,
                      const char *name);

/* The store does not know who asks, so its ERR_EXISTS says who has the port, subnet or host name,
 * and its REASON_IN_USE who uses a network. Take that out of the message of @err unless @caller
 * sees it. The code, reason and object stay. */
void other_stacks_hide(struct store *store, const struct caller *caller, struct err *err);

#endif
