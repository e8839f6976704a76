/* SPDX-License-Identifier: Apache-2.0 */
/*
 * user - find a person who may log in to the web UI. A user is a row of the tokens (struct token),
 * so quotas, domains and git sources treat it like any other token.
 */
#ifndef WHERRY_STORE_USER_H
#define WHERRY_STORE_USER_H

#include "store/store.h"

#define USER_INVITATION_INVALID                                                                    \
    "this invitation has expired or was already used; ask an admin for a new one"

/* Read the user @name into *@ret. Fails with ERR_NOTFOUND also if it has expired by @now_ms. */
int user_find(struct store *store, const char *name, int64_t now_ms, struct token *ret,
              struct err *err);

/* The same for the user that has this @identity. The case of an email address does not matter. No
 * user has the identity "". */
int user_find_by_identity(struct store *store, const char *identity, int64_t now_ms,
                          struct token *ret);

/* Return the rights of a user or an API token as a new string, such as "the deployer role for blog
 * at example.com". */
char *user_rights_text(const struct token *token);

#endif
