/* SPDX-License-Identifier: Apache-2.0 */
#include "node/security/auth/stack_access.h"

#include "base/base.h"
#include "node/security/auth/rights.h"

int stack_access_check(const struct caller *caller, const char *stack, struct err *err)
{
    cleanup_buf struct buf allowed = BUF_INIT;
    if (caller_holds(caller, stack))
        return 0;
    if (caller_sees(caller, stack))
        return err_set(err, ERR_DENIED,
                       "cannot change stack %.63s directly, because it is a preview of a git "
                       "branch: push to that branch",
                       stack);
    for (size_t i = 0; i < caller->token.stacks_n; i++)
        buf_printf(&allowed, "%s%s", i ? ", " : "; it is limited to ", caller->token.stacks[i]);
    return err_set(err, ERR_DENIED, "this %s has no access to stack '%.63s'%s",
                   token_noun(&caller->token), stack, str_or_empty(allowed.data));
}
