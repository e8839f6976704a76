/* SPDX-License-Identifier: Apache-2.0 */
/*
 * replace_secrets - decide which secrets keep their stored values in a deploy. A secret that is
 * marked with x-wherry.keep keeps its value, unless --replace-secret names it.
 */
#ifndef WHERRY_CLI_SERVICE_REPLACE_SECRETS_H
#define WHERRY_CLI_SERVICE_REPLACE_SECRETS_H

#include "cli/common/args.h"
#include "cli/compose/compose.h"
#include "cluster/api/api.h"

/* Fill request->kept_secrets with the secrets that are marked with x-wherry.keep, except those that
 * @replaced names. @replaced may be NULL. Each entry of @replaced is a secret's name, with or
 * without the stack's prefix. An entry may also be the name of a Kubernetes Secret, which matches
 * all secrets called "NAME.KEY". The strings in the list are borrowed from request->contents. */
void replace_secrets_fill(const struct arg_texts *replaced, struct deploy_request *request);

/* Return true if @project has a secret with x-wherry.keep whose name contains a dot, like the
 * secrets that come from a Helm chart. */
bool replace_secrets_look_like_keys(const struct compose_project *project);

/* Check that each name in @replaced matches a secret that has a value in @project. Returns
 * ERR_INVALID otherwise. */
int replace_secrets_check(const struct arg_texts *replaced, const struct compose_project *project,
                          struct err *err);

#endif
