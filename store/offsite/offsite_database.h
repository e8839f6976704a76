/* SPDX-License-Identifier: Apache-2.0 */
/*
 * offsite_database - guess whether a service is a database, and which of its mounts have its files.
 *
 * Pure functions; any thread.
 */
#ifndef WHERRY_STORE_OFFSITE_OFFSITE_DATABASE_H
#define WHERRY_STORE_OFFSITE_OFFSITE_DATABASE_H

#include "store/spec/spec.h"

struct service;

/* How likely a mount is to hold a service's data. Higher is more likely. */
enum data_rank {
    DATA_RANK_UNLIKELY, /* configuration, logs, sockets, dumps */
    DATA_RANK_POSSIBLE,
    DATA_RANK_DATABASE, /* a well-known data directory */
};

/* Return the rank of the mount at the path @target in the containers of @spec. */
enum data_rank offsite_database_rank(const struct spec *spec, const char *target);

/* Return the kind of database that @spec seems to keep at the path @target: "postgres", "mysql",
 * "mariadb", "mongo", "mssql", "clickhouse", "elasticsearch", "influxdb", "redis" or "". Set
 * @is_main if no other mount of @spec has a higher rank. The result is static. */
const char *offsite_database_at(const struct spec *spec, const char *target, bool is_main);

/* Return the kind of database whose image @spec has, as offsite_database_at() names it, or "". */
const char *offsite_database_of_image(const struct spec *spec);

/* Files that a container sees apart from the other files of their directory, because of a
 * single-file mount. SQLite writes its WAL beside the path that it opened, so the database and its
 * WAL end up in different places, and no single backup has both. */
struct split_files {
    char **paths; /* relative to the volume or host path */
    size_t paths_n;
} RECORD(split_files);

/* Add to @files the paths inside @storage that @service mounts individually, and the paths inside
 * @storage that it hides with another mount. @storage is a host path, or the name of a volume on
 * its node. */
void offsite_database_find_split_files(const struct service *service, const char *storage,
                                       struct split_files *files);

#endif
