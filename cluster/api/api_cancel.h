/* SPDX-License-Identifier: Apache-2.0 */
/*
 * api_cancel - the API method that ends the work that is waiting or running for a stack.
 *
 *     stack.cancel  stack_cancel_request -> stack_cancel_reply
 */
#ifndef WHERRY_CLUSTER_API_API_CANCEL_H
#define WHERRY_CLUSTER_API_API_CANCEL_H

#include "base/record/record.h"

/* Cancel the stack's deploy from git, and its builds on all nodes. There need not be any. */
struct stack_cancel_request {
    char *stack FIELD(.scope = SCOPE_STACK);
} RECORD(stack_cancel_request);

struct stack_cancel_reply {
    char *commit;    /* the commit whose deploy was canceled; "": there was none */
    bool applied;    /* that commit was applied already, so its rollout goes on */
    int64_t builds;  /* the number of builds that were canceled */
    char **warnings; /* about the nodes whose builds could not be canceled */
    size_t warnings_n;
} RECORD(stack_cancel_reply);

#endif
