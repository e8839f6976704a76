/* SPDX-License-Identifier: Apache-2.0 */
/*
 * compose_sources - the relative paths that a Compose file mounts.
 *
 * Each has one spelling, seen from the folder of the first file: ".", "./data", "../common", or
 * "~/music". It is the same wherever the project lies, so the cluster knows a path by it.
 */
#ifndef WHERRY_CLI_COMPOSE_COMPOSE_SOURCES_H
#define WHERRY_CLI_COMPOSE_COMPOSE_SOURCES_H

struct reader;
struct yaml;

/* That spelling of the relative @path, which stands at @at. The caller frees it. */
char *compose_source_name(struct reader *r, const struct yaml *at, const char *path);

/* The absolute path of the source @name of a project in @folder, which the caller frees. NULL when
 * it is in the home folder and HOME is not set. */
char *compose_source_path(const char *folder, const char *name);

/* A volume that binds a relative path (driver_opts with "o: bind") is that path: turn its mounts
 * into mounts of the path. Call it before volumes get their full names. */
void compose_settle_sources(struct reader *r);

#endif
