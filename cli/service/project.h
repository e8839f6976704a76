/* SPDX-License-Identifier: Apache-2.0 */
/*
 * project - a Compose file on its way to a member.
 */
#ifndef WHERRY_CLI_SERVICE_PROJECT_H
#define WHERRY_CLI_SERVICE_PROJECT_H

#include "cli/compose/compose.h"
#include "cluster/api.h"

struct err;

struct arg_texts;
struct cli;

/* Read the Compose files @files, each merged over those before it (none: the usual names), for the
 * stack @stack (NULL: the file's), with the services of @profiles and the variables of @env_files
 * (none: .env). Warnings and errors are printed to stderr, one a line, and a file that was found
 * beside the usual one; then *err sums up. On success release *@ret with compose_project_release().
 */
int project_load(const struct arg_texts *files, const char *stack, const struct arg_texts *profiles,
                 const struct arg_texts *env_files, struct compose_project *ret, struct err *err);

/* What asks a member to deploy @project. Borrows from it, but for what project_request_release()
 * frees. Its identity is the host and the folder of the first file. */
void project_request(const struct compose_project *project, struct deploy_request *ret);
void project_request_release(struct deploy_request *request);

/* As cli_call() for "stack.plan" or "stack.deploy", also to a member of an older release. */
int project_call(struct cli *cli, const char *verb, const struct deploy_request *request,
                 void *ret_reply, struct err *err);

#endif
