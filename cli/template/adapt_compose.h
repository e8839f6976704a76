/* SPDX-License-Identifier: Apache-2.0 */
/*
 * adapt_compose - turn the Compose file of a template, of any format, into one for Wherry. Pure.
 */
#ifndef WHERRY_CLI_TEMPLATE_ADAPT_COMPOSE_H
#define WHERRY_CLI_TEMPLATE_ADAPT_COMPOSE_H

struct app_template;

/* Add the sites, declare the volumes, turn ports without a published number into "expose", and move
 * relative paths into TEMPLATE_FILES. @app fails if reading its Compose file would read a file
 * outside the project, so the Compose reader may be used on it only after this. */
void template_adapt(struct app_template *app);

#endif
