/* SPDX-License-Identifier: Apache-2.0 */
/* stack_access - refuses a deploy to a stack that the caller's token does not cover. Pure. */
#ifndef WHERRY_NODE_SECURITY_AUTH_STACK_ACCESS_H
#define WHERRY_NODE_SECURITY_AUTH_STACK_ACCESS_H

struct caller;
struct err;

/* Fails with ERR_DENIED unless @caller may deploy @stack. The error lists the token's stacks. */
int stack_access_check(const struct caller *caller, const char *stack, struct err *err);

#endif
