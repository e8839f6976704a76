/* SPDX-License-Identifier: Apache-2.0 */
/*
 * replace_secrets - decide which secrets keep their stored values in a deploy: those marked with
 * x-wherry.keep, unless --replace-secret names them.
 */
#ifndef WHERRY_CLI_SERVICE_REPLACE_SECRETS_H
#define WHERRY_CLI_SERVICE_REPLACE_SECRETS_H

#include "cli/common/args.h"
#include "cli/compose/compose.h"
#include "cluster/api/api.h"

/* Fill request->kept_secrets with the secrets that are marked with x-wherry.keep, except those that
 * @replaced names. @replaced may be NULL. Each of its names is that of a secret, with or without
 * the stack's prefix, or the part before a dot, which is the name of a Kubernetes Secret. The texts
 * are borrowed from request->contents. */
void replace_secrets_fill(const struct arg_texts *replaced, struct deploy_request *request);

/* True if a marked secret of @project has a dot in its name, as the keys of a chart have. */
bool replace_secrets_look_like_keys(const struct compose_project *project);

/* ERR_INVALID if one of the @replaced names is no secret of @project that has a value. */
int replace_secrets_check(const struct arg_texts *replaced, const struct compose_project *project,
                          struct err *err);

#endif
