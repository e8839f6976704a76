/* SPDX-License-Identifier: Apache-2.0 */
/*
 * compose_mount_paths - give the relative paths that a Compose file mounts a canonical name.
 *
 * The name is relative to the directory of the first file: ".", "./data", "../common", or
 * "~/music". It does not depend on where the project is, so the cluster identifies a path by it.
 */
#ifndef WHERRY_CLI_COMPOSE_COMPOSE_MOUNT_PATHS_H
#define WHERRY_CLI_COMPOSE_COMPOSE_MOUNT_PATHS_H

struct reader;
struct yaml;

/* Return the canonical name of the relative @path, which is written at @at. The caller frees it. */
char *compose_source_name(struct reader *r, const struct yaml *at, const char *path);

/* The absolute path of the source @name of a project in @folder, which the caller frees. NULL when
 * it is in the home folder and HOME is not set. */
char *compose_source_path(const char *folder, const char *name);

/* A volume that binds a relative path (driver_opts with "o: bind") is that path: turn its mounts
 * into mounts of the path. Call it before volumes get their full names. */
void compose_settle_sources(struct reader *r);

#endif
