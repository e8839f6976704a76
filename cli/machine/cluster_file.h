/* SPDX-License-Identifier: Apache-2.0 */
/*
 * cluster_file - read and write cluster.yaml, which lists a cluster's machines, settings,
 * registries and notifiers. docs/reference/cluster-yaml.md has the keys.
 *
 * Secrets are not in the file. It names the environment variables that have them.
 */
#ifndef WHERRY_CLI_MACHINE_CLUSTER_FILE_H
#define WHERRY_CLI_MACHINE_CLUSTER_FILE_H

#include "cluster/api/api.h"

/* A machine's settings, including those of its pool. NULL: not given. */
struct machine_spec {
    char *name;
    char *host;
    char *pool;
    char *address;
    char *advertise;
    char *runtime;
    char *swap;         /* "8g", "off" */
    char *role;         /* "member", "witness" */
    char *availability; /* "active", "pause", "drain" */
    struct pair *labels;
    size_t labels_n;
    struct pair *resources;
    size_t resources_n;
} RECORD(machine_spec);

struct registry_spec {
    char *name;
    char **mirrors;
    size_t mirrors_n;
    bool plain_http;
    char *ca;
    char *username;
    char *password_env;
} RECORD(registry_spec);

struct notifier_spec {
    char *name;
    char *kind;
    char *url;
    char *url_env;
    char *username;
    char *secret_env;
    char **to;
    size_t to_n;
    char *from;
    char *ca;
    char **stacks;
    size_t stacks_n;
    char *after;
    char *quiet_hours;
    char *time_zone;
    bool wake;
} RECORD(notifier_spec);

struct settings_spec {
    char *address_pool;
    char *spread;
    char *rebalance;         /* "on", "off" */
    char *docker;            /* "admin", "viewer" */
    char *copies;            /* "1", "2" */
    char *encryption;        /* "auto", "on", "wan", "off" */
    char *sleep_reservation; /* "20%" */
    char *log_history;       /* "2g", "off" */
    char *require_post;      /* "on", "off" */
    struct backup_policy backup;
} RECORD(settings_spec);

/* The fields are the file's keys. A list of records is a mapping by their names. */
struct definition {
    char *name; /* of the context */
    struct machine_spec *pools;
    size_t pools_n;
    struct machine_spec *machines;
    size_t machines_n;
    struct settings_spec settings;
    struct registry_spec *registries;
    size_t registries_n;
    struct notifier_spec *notifiers;
    size_t notifiers_n;
} RECORD(definition);

/* Parse the @len bytes at @text into *@ret, which the caller frees with record_release(). @file is
 * the name for messages. ERR_INVALID names file, line, column and cause. Pure. */
int cluster_file_parse(const char *file, const char *text, size_t len, struct definition *ret,
                       struct err *err);

/* As cluster_file_parse(), for the file at @path. */
int cluster_file_load(const char *path, struct definition *ret, struct err *err);

/* Append @d as YAML that reads the same. */
void cluster_file_write(const struct definition *d, struct buf *out);

#endif
