/* SPDX-License-Identifier: Apache-2.0 */
/*
 * compose_secret_env - the variables of a service that are secrets
 * (store/secret/secret_variable.h).
 */
#ifndef WHERRY_CLI_COMPOSE_KEYS_COMPOSE_SECRET_ENV_H
#define WHERRY_CLI_COMPOSE_KEYS_COMPOSE_SECRET_ENV_H

#include "cli/compose/compose_reader.h"

/* True if one of the @n @refs sets the variable @name. */
bool compose_secret_env_has(const struct content_ref *refs, size_t n, const char *name);

/* Give the service of @draft the @variable through a secret of its own, "STACK_SERVICE.NAME". */
void compose_secret_env_add(struct reader *r, struct compose_draft *draft,
                            const struct pair *variable);

/* Report each variable whose secret, as the project brings it, cannot be its value. Call it after
 * the references have their names in the cluster. */
void compose_secret_env_check(struct reader *r);

#endif
