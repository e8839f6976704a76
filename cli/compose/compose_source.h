/* SPDX-License-Identifier: Apache-2.0 */
/*
 * compose_source - give the relative paths that a Compose file mounts a canonical name.
 *
 * The name is relative to the directory of the first file: ".", "./data", "../common", or
 * "~/music". It does not depend on where the project is, so the cluster uses the name to identify
 * the mounted path.
 */
#ifndef WHERRY_CLI_COMPOSE_COMPOSE_SOURCE_H
#define WHERRY_CLI_COMPOSE_COMPOSE_SOURCE_H

struct reader;
struct yaml;

/* Return the canonical name of the relative @path, which is written at the YAML node @at. The
 * caller frees the name. */
char *compose_source_name(struct reader *r, const struct yaml *at, const char *path);

/* Convert the canonical @name into an absolute path, for a project in the directory @folder. The
 * caller frees the path. Returns NULL if @name starts with '~' and HOME is not set. */
char *compose_source_path(const char *folder, const char *name);

/* For each volume that binds a relative path (driver_opts with "o: bind"), turn the mounts of the
 * volume into direct mounts of that path. Call this before volumes get their full names. */
void compose_source_settle(struct reader *r);

#endif
