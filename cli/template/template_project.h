/* SPDX-License-Identifier: Apache-2.0 */
/*
 * template_project - write a template, of any format, as an ordinary Compose project. Blocking.
 */
#ifndef WHERRY_CLI_TEMPLATE_TEMPLATE_PROJECT_H
#define WHERRY_CLI_TEMPLATE_TEMPLATE_PROJECT_H

struct buf;
struct err;
struct app_template;

/* Return ERR_EXISTS unless @directory is missing or empty. */
int template_project_check_directory(const char *directory, struct err *err);

/* Run template_adapt() and template_review() on @app, which catalog_read() has filled in. This
 * completes app->report, and leaves no files behind. */
int template_project_prepare(struct app_template *app, struct err *err);

/* Append the prepared @app's compose.yaml to @compose, and its .env to @env. */
void template_project_texts(const struct app_template *app, struct buf *compose, struct buf *env);

/* Write the prepared @app to @directory, which must be missing or empty. After a failure,
 * @directory is left unchanged. */
int template_project_write(struct app_template *app, const char *directory, struct err *err);

#endif
