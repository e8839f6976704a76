/* SPDX-License-Identifier: Apache-2.0 */
/*
 * git_rights - which git sources (repositories from which stacks are deployed) a token with the
 * deployer role may set up and control. Reads the store; loop thread.
 */
#ifndef WHERRY_NODE_SECURITY_AUTH_GIT_RIGHTS_H
#define WHERRY_NODE_SECURITY_AUTH_GIT_RIGHTS_H

#include "node/security/auth/rights.h"

/* Check whether @caller may make the change @body, whose @kind is CHANGE_GIT_SET or CHANGE_GIT_ACT.
 * Returns ERR_NOTFOUND if the source belongs to a stack that @caller cannot see, and ERR_DENIED if
 * the source would get more rights than @caller has. */
int git_rights_check(struct store *store, const struct caller *caller, int kind, const void *body,
                     struct err *err);

/* Return ERR_DENIED unless @token has the rights to deploy the previews of @source, which are extra
 * stacks for other branches. */
int git_rights_check_previews(struct store *store, const struct token *token,
                              const struct git_source *source, struct err *err);

#endif
