/* SPDX-License-Identifier: Apache-2.0 */
/*
 * deploy_findings - show what the checks of a deploy or rollback have found, and decide
 * whether to go on.
 *
 * A "finding" is a structured warning. It is "dangerous" if a running service would lose something,
 * such as its data (cluster/api/api_deploy.h). A person at a terminal is asked to confirm dangerous
 * findings. A script gets warnings, or with
 * --strict a refusal. The daemon runs the checks (node/api/deploy/deploy_checks.h).
 *
 * Call deployer_of(), then deploy_findings_prepare() before sending the request, and
 * deploy_findings_judge() with the plan that the daemon returns.
 */
#ifndef WHERRY_CLI_SERVICE_DEPLOY_FINDINGS_H
#define WHERRY_CLI_SERVICE_DEPLOY_FINDINGS_H

#include "cluster/api/api.h"

struct compose_project;
struct err;

/* Who runs the deploy, which decides what happens after a dangerous finding. */
enum deployer {
    DEPLOYER_SCRIPT,    /* gets warnings, and the deploy goes on */
    DEPLOYER_PERSON,    /* is asked to confirm */
    DEPLOYER_STRICT,    /* a script with --strict, or a deploy from git: it is refused */
    DEPLOYER_CONFIRMED, /* a deploy from git whose commit a user has accepted */
};

#define STRICT_REFUSAL "Nothing was changed. If the changes are meant, leave out --strict."

#define STRICT_OPTION(type)                                                                        \
    ARG_OPTION(type, ARG_FLAG, strict, 0, "strict", NULL,                                          \
               "change nothing and exit with status 13 if a finding is dangerous")

/* Return the kind of deployer, from --strict, --yes and whether a terminal is available. */
enum deployer deployer_of(bool strict, bool yes);

/* Fill in request->files with what the Compose reader recorded in @project, and set
 * request->on_danger according to @who. The request borrows from @project. */
void deploy_findings_prepare(struct compose_project *project, enum deployer who,
                             struct deploy_request *request);

/* Show the dangerous findings of @plan, and ask a person whether to @what ("deploy") anyway. The
 * first @shown findings of @plan came from the client, and are not printed again. Returns 1 if a
 * person accepted the findings, and 0 if the command may go on without asking. Otherwise it fails
 * with ERR_CANCELED or ERR_DANGEROUS. */
int deploy_findings_judge(const struct plan_reply *plan, size_t shown, enum deployer who,
                          const char *what, struct err *err);

/* True if @text is the message of a dangerous finding of @plan. */
bool deploy_findings_has(const struct plan_reply *plan, const char *text);

/* True if the warning @text repeats a "data" item of @plan, that is, a line of the plan that
 * reports a change of storage. */
bool deploy_findings_is_item(const struct plan_reply *plan, const char *text);

/* Add an item to @plan for each of its dangerous findings, unless a "data" item already has the
 * same text. */
void deploy_findings_add_items(struct plan_reply *plan);

#endif
