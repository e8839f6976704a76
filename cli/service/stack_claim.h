/* SPDX-License-Identifier: Apache-2.0 */
/*
 * stack_claim - check early that a project may deploy to the stack of its name.
 *
 * A project is a directory with a Compose file. A stack belongs to the project that deployed it. To
 * deploy is to "claim" the stack, hence the names of the functions.
 */
#ifndef WHERRY_CLI_SERVICE_STACK_CLAIM_H
#define WHERRY_CLI_SERVICE_STACK_CLAIM_H

struct cli;
struct compose_project;
struct err;

/* Fail if the stack belongs to another project, and @project has images to build or files to
 * upload. Those steps run before the deploy would be refused, and would change the images and files
 * that the other project uses. */
int stack_claim_check(struct cli *cli, const struct compose_project *project, struct err *err);

/* Print a hint on how to choose another stack name, if the token has no access to the stack and the
 * stack is named after its directory. @code is the error with which the deploy or plan of @project
 * has failed. */
void stack_claim_explain(struct cli *cli, const struct compose_project *project, int code);

#endif
