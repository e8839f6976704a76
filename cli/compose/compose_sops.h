/* SPDX-License-Identifier: Apache-2.0 */
/*
 * compose_sops - read the files of a Compose project that are encrypted with sops (getsops.io).
 *
 * The files are decrypted in memory when they are read. A variable from such a file is marked as
 * secret (struct compose_env), and so is each value that it is substituted into. In a service's
 * environment, such values are delivered as secrets. Anywhere else in the Compose file they are an
 * error.
 */
#ifndef WHERRY_CLI_COMPOSE_COMPOSE_SOPS_H
#define WHERRY_CLI_COMPOSE_COMPOSE_SOPS_H

#include "cli/compose/compose_reader.h"

/* Decrypt @text, the content of the env file @path, and add its variables to @env. @place is where
 * the Compose file names the env file. Set @raw if the env file has `format: raw`. */
int compose_sops_env(struct compose_place *place, const char *path, const struct buf *text,
                     bool raw, struct compose_env *env, struct err *err);

/* Like compose_sops_env(), for a file such as .env that gives defaults for variable substitution.
 * The file is not decrypted if the process environment overrides all its encrypted values, as it
 * does under 'sops exec-env'. */
int compose_sops_defaults(struct compose_place *place, const char *path, const struct buf *text,
                          struct compose_env *env, struct err *err);

/* @data holds the content of the file of the secret @def. If that content is encrypted, decrypt it
 * in place. If the cluster has no age key, the content stays encrypted and a warning is reported.
 * Returns false after reporting an error. */
bool compose_sops_secret(struct reader *r, const struct compose_content *def, struct buf *data);

#endif
