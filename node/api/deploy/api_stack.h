/* SPDX-License-Identifier: Apache-2.0 */
/* api_stack - what other API methods share with those of stacks. Loop thread. */
#ifndef WHERRY_NODE_API_DEPLOY_API_STACK_H
#define WHERRY_NODE_API_DEPLOY_API_STACK_H

#include "node/api/api.h"

/* Answer @c with the plan_reply for the rollback @request, which may be @with_data. */
void api_stack_plan_rollback(struct api_call *c, const struct rollback_request *request,
                             bool with_data);

/* Read the stack @name into @ret. If it does not exist, or the caller of @c may not see it, answer
 * @c and return false. */
bool api_stack_find(struct api_call *c, const char *name, struct stack *ret);

#endif
