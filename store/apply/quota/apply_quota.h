/* SPDX-License-Identifier: Apache-2.0 */
/*
 * apply_quota - enforce quotas while changes are applied. Inside store/ only.
 *
 * Every change passes quota_gate_open() before its handler and quota_gate_close() after it, so no
 * handler can forget the check, and two changes cannot both take the last of a quota.
 */
#ifndef WHERRY_STORE_APPLY_QUOTA_APPLY_QUOTA_H
#define WHERRY_STORE_APPLY_QUOTA_APPLY_QUOTA_H

#include "store/apply/apply.h"
#include "store/quota/quota_scope.h"

struct quota_gate {
    const char *stack;
    struct quota_cover cover; /* the last one has no ID if it stands for the default shares */
    struct quota_amounts before[QUOTA_COVER_MAX + 1];
};

/* If @change can make a stack grow, record the current demand on that stack's quotas. */
void quota_gate_open(struct apply *apply, const struct change *change, struct quota_gate *ret_gate);

/* Free @gate and return @rv, the handler's result, or ERR_DENIED if the handler has raised a
 * demand beyond its quota. What stays the same or shrinks always passes. */
int quota_gate_close(struct apply *apply, struct quota_gate *gate, int rv, struct err *err);

/* True when another run of the job @service does not fit. Then @ret_why is a new string. */
bool quota_refuses_run(struct apply *apply, const struct service *service, char **ret_why);

/* Call this for a new @token. If an earlier token of the same name left a quota, that quota now
 * covers the new token's stacks too. Fails with ERR_CONFLICT, ERR_TOOBIG, or ERR_INVALID for a
 * token that is not limited to stacks. */
int quota_follow_token(struct apply *apply, const struct token *token, struct err *err);

#endif
