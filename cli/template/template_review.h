/* SPDX-License-Identifier: Apache-2.0 */
/*
 * template_review - read a template's project as a deploy would, and report what its user should
 * know.
 *
 * The review looks at the parsed project and not at the text, so unusual YAML cannot hide a risk.
 * Blocking.
 */
#ifndef WHERRY_CLI_TEMPLATE_TEMPLATE_REVIEW_H
#define WHERRY_CLI_TEMPLATE_TEMPLATE_REVIEW_H

struct app_template;

/* Find the variables that the user must set. List them in app->report, and add them to
 * app->variables with empty values. */
void template_review_find_required(struct app_template *app);

/* Read the project in @directory, which holds the files of @app after template_adapt(). Add its
 * risks and published ports to app->report, and add commands that dump its databases for backups to
 * app->compose. Sets app->failure if the project is invalid. */
void template_review(struct app_template *app, const char *directory);

#endif
