/* SPDX-License-Identifier: Apache-2.0 */
/* apply_token - what the changes of users share with those of tokens. */
#ifndef WHERRY_STORE_APPLY_CLUSTER_APPLY_TOKEN_H
#define WHERRY_STORE_APPLY_CLUSTER_APPLY_TOKEN_H

#include "store/apply/apply.h"

/* Check @token and store a copy, whose ID becomes apply->made. Expired tokens are deleted. */
int apply_token_insert(struct apply *apply, const struct token *token, struct err *err);

/* Check that the role, stacks and domains of @token are valid and fit each other. */
int apply_token_check_scope(const struct token *token, struct err *err);

/* Revoke the logins and invitations of all users. */
void apply_users_log_out(struct apply *apply);

#endif
