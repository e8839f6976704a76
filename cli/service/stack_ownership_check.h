/* SPDX-License-Identifier: Apache-2.0 */
/* stack_ownership_check - check early that a project may deploy to the stack of its name. */
#ifndef WHERRY_CLI_SERVICE_STACK_OWNERSHIP_CHECK_H
#define WHERRY_CLI_SERVICE_STACK_OWNERSHIP_CHECK_H

struct cli;
struct compose_project;
struct err;

/* Fail if another project has the stack, and @project would build images or send files before its
 * deploy is refused. Both would change what that other project uses. */
int stack_claim_check(struct cli *cli, const struct compose_project *project, struct err *err);

/* After a deploy or a plan of @project has failed with @code: if the token has no access to the
 * stack, and that got its name from the directory, say so. */
void stack_claim_explain(struct cli *cli, const struct compose_project *project, int code);

#endif
