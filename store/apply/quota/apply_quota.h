/* SPDX-License-Identifier: Apache-2.0 */
/*
 * apply_quota - enforce quotas while changes are applied. Inside store/ only.
 *
 * quota_gate_open() measures a stack's demand before the handler of every change, and
 * quota_gate_close() checks the demand again afterwards, so no handler can forget the check, and
 * two changes cannot both take the last of a quota. The "demand" is how much of a quota the specs
 * of the services claim (store/quota/quota_demand.h).
 */
#ifndef WHERRY_STORE_APPLY_QUOTA_APPLY_QUOTA_H
#define WHERRY_STORE_APPLY_QUOTA_APPLY_QUOTA_H

#include "store/apply/apply.h"
#include "store/quota/quota_scope.h"

/* What quota_gate_open() records for quota_gate_close(). */
struct quota_gate {
    const char *stack;
    /* The quotas that cover the stack. The last quota has no ID if it stands for the default limits
     * of store/quota/quota_shares.h. */
    struct quota_cover cover;
    struct quota_amounts before[QUOTA_COVER_MAX + 1]; /* the demand on each quota beforehand */
};

/* If @change can make a stack grow, record the current demand on that stack's quotas. */
void quota_gate_open(struct apply *apply, const struct change *change, struct quota_gate *ret_gate);

/* Free @gate and return @rv, the handler's result, or ERR_DENIED if the handler has raised a
 * demand beyond its quota. A demand that stays the same or shrinks is always allowed. Old
 * versions of configs and secrets make room for a new one first. */
int quota_gate_close(struct apply *apply, struct quota_gate *gate, int rv, struct err *err);

/* Return true if a quota has no room for another run of the job @service. *@ret_why is then the
 * reason, which the caller frees. */
bool apply_quota_refuses_run(struct apply *apply, const struct service *service, char **ret_why);

/* If an earlier token with the name of the new @token left a quota, extend that quota to the new
 * token's stacks. Fails with ERR_CONFLICT, ERR_TOOBIG, or ERR_INVALID for a token that is not
 * limited to stacks. */
int apply_quota_follow_token(struct apply *apply, const struct token *token, struct err *err);

#endif
