/* SPDX-License-Identifier: Apache-2.0 */
/*
 * risk_review - read a template's project as a deploy would, and report what its user should know.
 *
 * It judges what the Compose reader makes of the files, so that no spelling hides anything.
 * Blocking.
 */
#ifndef WHERRY_CLI_TEMPLATE_RISK_REVIEW_H
#define WHERRY_CLI_TEMPLATE_RISK_REVIEW_H

struct app_template;

/* List the required variables of @app in its report, and add them to its variables as "". */
void template_find_required(struct app_template *app);

/* Read the project in @directory, which has the files of the adapted @app. Report its risks and
 * published ports, and add dump commands to app->compose. @app fails if it is invalid. */
void template_review(struct app_template *app, const char *directory);

#endif
