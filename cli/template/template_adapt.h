/* SPDX-License-Identifier: Apache-2.0 */
/*
 * template_adapt - rewrite the Compose file of a template, of any format, so that it suits Wherry.
 * Pure.
 */
#ifndef WHERRY_CLI_TEMPLATE_TEMPLATE_ADAPT_H
#define WHERRY_CLI_TEMPLATE_TEMPLATE_ADAPT_H

struct app_template;

/* Rewrite app->compose: add the sites (the host names that are routed to services), declare the
 * volumes, turn ports without a published number into "expose", and move relative paths into
 * TEMPLATE_FILES. Sets app->failure if loading the Compose file would read a file outside the
 * project. So do not pass the file to the Compose reader before this call. */
void template_adapt(struct app_template *app);

#endif
