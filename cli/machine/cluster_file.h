/* SPDX-License-Identifier: Apache-2.0 */
/*
 * cluster_file - read and write cluster.yaml, which lists a cluster's machines, settings,
 * registries and notifiers. docs/reference/cluster-yaml.md has the keys.
 *
 * Secrets are not in the file. Keys that end in _env name the environment variables that contain
 * them.
 */
#ifndef WHERRY_CLI_MACHINE_CLUSTER_FILE_H
#define WHERRY_CLI_MACHINE_CLUSTER_FILE_H

#include "cluster/api/api.h"

/* The settings of a machine, including the defaults from its pool (a named group of machines). A
 * setting that is not given is NULL. */
struct machine_spec {
    char *name;
    char *host; /* for ssh: [USER@]HOST[:PORT] */
    char *pool;
    char *address;      /* the address on which the node listens for other nodes */
    char *advertise;    /* the address at which other nodes reach it, if NAT changes that */
    char *runtime;      /* the default OCI runtime */
    char *swap;         /* the size of the swap file ("8g"), or "off" */
    char *role;         /* "member", or "witness" for a node that only votes */
    char *availability; /* "active", "pause", "drain" */
    struct pair *labels;
    size_t labels_n;
    struct pair *resources; /* countable resources that services can reserve */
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

/* A destination for notifications about problems, such as a webhook or an email address. */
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
    char **stacks; /* report only problems of these stacks */
    size_t stacks_n;
    char *after;       /* how long to wait before reporting a problem */
    char *quiet_hours; /* when messages are delayed: "22:00-07:00" */
    char *time_zone;
    bool wake; /* report anything that is broken even during quiet hours */
} RECORD(notifier_spec);

struct settings_spec {
    char *address_pool;      /* the address range for containers */
    char *spread;            /* the node label over whose values the voting nodes are spread */
    char *rebalance;         /* "on", "off": move tasks to nodes that join or come back */
    char *docker;            /* what a mounted Docker socket allows: "admin", "viewer" */
    char *copies;            /* how many copies a new volume gets: "1", "2" */
    char *encryption;        /* which nodes encrypt their traffic: "auto", "on", "wan", "off" */
    char *sleep_reservation; /* how much of its reservation a sleeping service counts as: "20%" */
    char *log_history;       /* space on each node for the logs of earlier tasks: "2g", "off" */
    char *require_post;      /* "on", "off": the HTTP API refuses changes through GET */
    char *safe_deploys;      /* "on", "off": deploys start first and roll back by default */
    char *usage_history;     /* "on", "off": nodes record what is used */
    struct backup_policy backup;
} RECORD(settings_spec);

/* The contents of cluster.yaml. The fields are named after the file's keys. Each array is a mapping
 * in the file, with the names of its elements as keys. */
struct definition {
    char *name; /* the name of the client's context for this cluster */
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
 * the file name to use in messages. A mistake gives ERR_INVALID, with the file, line, column and
 * cause in the message. Pure. */
int cluster_file_parse(const char *file, const char *text, size_t len, struct definition *ret,
                       struct err *err);

/* Read the file at @path, and parse it with cluster_file_parse(). */
int cluster_file_load(const char *path, struct definition *ret, struct err *err);

/* Append @d to @out as YAML that parses back to the same definition. */
void cluster_file_write(const struct definition *d, struct buf *out);

#endif
