/* SPDX-License-Identifier: Apache-2.0 */
/*
 * deploy_findings - show what the checks of a deploy or rollback have found, and decide whether to
 * go on.
 *
 * A person at a terminal is asked to confirm dangerous findings. A script gets warnings, or with
 * --strict a refusal. The daemon finds them (node/api/deploy/deploy_checks.h).
 *
 * Call deployer_of(), then deploy_findings_prepare() before sending the request, and
 * deploy_findings_judge() with the plan that the daemon returns.
 */
#ifndef WHERRY_CLI_SERVICE_DEPLOY_FINDINGS_H
#define WHERRY_CLI_SERVICE_DEPLOY_FINDINGS_H

#include "cluster/api/api.h"

struct compose_project;
struct err;

enum deployer {
    DEPLOYER_SCRIPT,
    DEPLOYER_PERSON,
    DEPLOYER_STRICT,    /* a script with --strict, or git */
    DEPLOYER_CONFIRMED, /* git, after a user has accepted the commit */
};

#define STRICT_OPTION(type)                                                                        \
    ARG_OPTION(type, ARG_FLAG, strict, 0, "strict", NULL,                                          \
               "change nothing and exit with status 13 if a finding is dangerous")

/* Return who runs this command with these options. */
enum deployer deployer_of(bool strict, bool yes);

/* Fill in request->files with what the reader of @project knows, and request->on_danger according
 * to @who. The request borrows from @project. */
void deploy_findings_prepare(struct compose_project *project, enum deployer who,
                             struct deploy_request *request);

/* Show the dangerous findings of @plan, and ask a person whether to @what ("deploy") anyway. Its
 * first @shown findings came from the client, and are not shown again. Returns 1 if a person
 * accepted them, and 0 if the command may go on without asking. Otherwise it fails with
 * ERR_CANCELED or ERR_DANGEROUS. */
int deploy_findings_judge(const struct plan_reply *plan, size_t shown, enum deployer who,
                          const char *what, struct err *err);

/* True if @text is the message of a dangerous finding of @plan. */
bool deploy_findings_has(const struct plan_reply *plan, const char *text);

/* True if the warning @text repeats a "data" item of @plan. */
bool deploy_findings_is_item(const struct plan_reply *plan, const char *text);

/* Add an item to @plan for each of its dangerous findings, unless an item says so already. */
void deploy_findings_add_items(struct plan_reply *plan);

#endif
