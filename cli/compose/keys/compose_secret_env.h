/* SPDX-License-Identifier: Apache-2.0 */
/*
 * compose_secret_env - deliver environment variables to a service through secrets
 * (store/secret/secret_variable.h).
 */
#ifndef WHERRY_CLI_COMPOSE_KEYS_COMPOSE_SECRET_ENV_H
#define WHERRY_CLI_COMPOSE_KEYS_COMPOSE_SECRET_ENV_H

#include "cli/compose/compose_reader.h"

/* Return true if one of the @n secret references in @refs sets the variable @name. */
bool compose_secret_env_has(const struct content_ref *refs, size_t n, const char *name);

/* Add a secret "STACK_SERVICE.NAME" with the value of @variable to the project, and make the
 * service @draft take the variable from that secret. */
void compose_secret_env_add(struct reader *r, struct compose_draft *draft,
                            const struct pair *variable);

/* Report an error to @r for each variable that is set from a secret of the project, if the secret's
 * content is not a valid value for a variable. Call this after the secret references have been
 * given the names that the cluster uses. */
void compose_secret_env_check(struct reader *r);

#endif
