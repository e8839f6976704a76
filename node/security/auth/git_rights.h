/* SPDX-License-Identifier: Apache-2.0 */
/*
 * git_rights - which git sources a deployer may set up and control. Reads the store; loop thread.
 */
#ifndef WHERRY_NODE_SECURITY_AUTH_GIT_RIGHTS_H
#define WHERRY_NODE_SECURITY_AUTH_GIT_RIGHTS_H

#include "node/security/auth/rights.h"

/* For CHANGE_GIT_SET and CHANGE_GIT_ACT. ERR_NOTFOUND for the source of a stack that @caller cannot
 * see, and ERR_DENIED if the source would get more rights than @caller has. */
int git_rights_check(struct store *store, const struct caller *caller, int kind, const void *body,
                     struct err *err);

/* Return ERR_DENIED unless @source may have its previews with the rights of @token. */
int git_rights_check_previews(struct store *store, const struct token *token,
                              const struct git_source *source, struct err *err);

#endif
