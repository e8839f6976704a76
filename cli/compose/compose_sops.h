/* SPDX-License-Identifier: Apache-2.0 */
/*
 * compose_sops - files of a Compose project that sops has encrypted.
 *
 * They are decrypted in memory when they are read. A variable from such a file is marked as secret
 * (struct compose_env), and so is each value that it is substituted into. A service gets those as
 * secrets, and anywhere else they are refused.
 */
#ifndef WHERRY_CLI_COMPOSE_COMPOSE_SOPS_H
#define WHERRY_CLI_COMPOSE_COMPOSE_SOPS_H

#include "cli/compose/compose_reader.h"

/* Decrypt @text, the content of the env file @path, and add its variables to @env. @place is where
 * the Compose file names it. @raw says that it has `format: raw`. */
int compose_sops_env(struct compose_place *place, const char *path, const struct buf *text,
                     bool raw, struct compose_env *env, struct err *err);

/* The same for .env and its like. Such a file need not be decrypted if the environment overrides
 * all its encrypted values, as under 'sops exec-env'. */
int compose_sops_defaults(struct compose_place *place, const char *path, const struct buf *text,
                          struct compose_env *env, struct err *err);

/* If @data, the file of the secret @def, is encrypted, replace it by the decrypted content. Returns
 * false after reporting an error. */
bool compose_sops_secret(struct reader *r, const struct compose_content *def, struct buf *data);

#endif
