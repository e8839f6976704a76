/* SPDX-License-Identifier: Apache-2.0 */
/*
 * workload - the types and helpers for translating Kubernetes workloads and their pods.
 *
 * A workload becomes one Compose service for its main container. Each further container becomes a
 * service in that one's network, and each init container an entry of its pre_start.
 *
 * Mistakes are reported, and the translation goes on. Everything belongs to the struct kube.
 */
#ifndef WHERRY_CLI_KUBE_WORKLOAD_WORKLOAD_H
#define WHERRY_CLI_KUBE_WORKLOAD_WORKLOAD_H

#include "cli/kube/kube_reader.h"

struct claim;
struct variables;

enum {
    WORKLOAD_REPLICAS_MAX = 10000,
    WORKLOAD_SECONDS_MAX = INT32_MAX,
    POD_CONTAINERS_MAX = 64,
    POD_LIST_MAX = 256, /* volumes, mounts, files, ports and the like */
};

enum workload_mode {
    WORKLOAD_REPLICATED,
    WORKLOAD_STATEFUL,
    WORKLOAD_GLOBAL,
    WORKLOAD_JOB,
};

/* All workloads of one input. */
struct workloads {
    struct kube *k;
    struct workload **items;
    size_t items_n;
    struct claim **claims;
    size_t claims_n;
    size_t text_bytes; /* of all variables and arguments so far */
    bool told_of_login;
    bool told_of_copies;
};

struct workload {
    struct kube *k;
    struct workloads *all;
    const struct kube_object *object;
    enum workload_mode mode;
    const struct yaml *spec;            /* its own; of a CronJob, that of its jobs */
    const struct yaml *metadata;        /* of its pods, or NULL */
    const struct yaml *claim_templates; /* of a StatefulSet, or NULL */
    struct kube_pod *pod;
    struct kube_container *main; /* NULL: the pod has no container, which was reported */
    struct kube_container **containers;
    size_t containers_n;
    int64_t fs_group; /* -1: none */
    bool indexed;     /* a Job whose pods are told their index */
    bool exclusive;   /* an old task must stop before its replacement starts */
    /* A claim that it writes to and that allows one writer, and whether a file server has it. */
    const struct yaml *sole_writer;
    bool sole_writer_remote;
};

enum container_role {
    ROLE_MAIN,
    ROLE_SIDECAR,
    ROLE_INIT,
};

struct kube_container {
    struct kube *k;
    struct workload *workload;
    enum container_role role;
    const char *name;
    const struct yaml *spec;
    struct yaml *service; /* its Compose service, or its entry of pre_start */
    struct yaml *options; /* the same, but for an init container that entry's x-wherry */
    struct variables *variables;
    const char *service_name; /* of a sidecar */
    bool is_early;            /* a sidecar among the init containers */
    bool expands;             /* it has a value that only its node knows */
    size_t files_n;
};

/* --- field_helpers.c ----------------------------------------------------------------------- */

/* As kube_list(). A list of more than @max items is reported, and counts as missing. */
const struct yaml *workload_list(struct kube *k, const struct yaml *node, const char *path,
                                 size_t max);

/* Item @i of @list if it is a mapping. Anything else but null is reported. */
const struct yaml *workload_item(struct kube *k, const struct yaml *list, size_t i);

/* The mapping in @list whose name is @name, or NULL. Nothing counts as read. */
const struct yaml *workload_named(const struct yaml *list, const char *name);

/* The text of the scalar at @key of @map, or NULL. It does not count as read. */
const char *workload_peek(const struct yaml *map, const char *key);

/* As kube_no_effect(), but silent if the value is @usual, which the API server fills in. */
void workload_no_effect_unless(struct kube *k, const struct yaml *node, const char *path,
                               const char *usual);

/* Set @path below @map, as kube_put_text() does, to a duration of @seconds, but at most a year. */
void workload_put_seconds(struct kube *k, struct yaml *map, const char *path, const struct yaml *at,
                          int64_t seconds);

/* Return @bytes as Compose writes a size, such as "512m". The text belongs to @k. */
const char *workload_size(struct kube *k, int64_t bytes);

/* The quantity @node, such as "1.5Gi" or "250m", in thousandths. 0 if it is missing or invalid,
 * which is reported. */
int64_t workload_quantity(struct kube *k, const struct yaml *node);

/* --- the workload ---------------------------------------------------------------------------- */

/* controllers.c: controller_read_count() sets w->pod->replicas before pod_translate(). After that,
 * controller_translate() writes how the pods run and are replaced into the Compose service. */
void controller_read_count(struct workload *w);
void controller_translate(struct workload *w);

/* jobs.c: the same for a Job, a CronJob, or a Pod that runs to completion. */
void job_read_count(struct workload *w);
void job_translate(struct workload *w);

/* Translate Helm's hooks. The other workloads also get the pre-install hooks as depends_on, which
 * is all the order that a cluster with nodes of release 0.10.0 knows. */
void jobs_order_hooks(struct workloads *all);

/* autoscaler.c: apply the HorizontalPodAutoscaler @object to its workload. */
void autoscaler_translate(struct workloads *all, const struct kube_object *object);

/* --- the pod --------------------------------------------------------------------------------- */

/* pod.c: translate the pod's spec, with all its containers. */
void pod_translate(struct workload *w);

/* pod_network.c: pod_read_ports() adds the ports of @c to its pod. After all containers,
 * pod_translate_network() writes the pod's names and name servers into its Compose services. */
void pod_read_ports(struct kube_container *c);
void pod_translate_network(struct workload *w);

/* placement.c: the pod's node selector and affinities. */
void placement_translate(struct workload *w);

/* Restrict @w to the nodes that a node @selector (nodeSelectorTerms), which may be NULL, allows. */
void placement_require(struct workload *w, const struct yaml *selector);

/* --- a container ----------------------------------------------------------------------------- */

/* probes.c: its probes and lifecycle hooks. */
void probes_translate(struct kube_container *c);

/* resources.c: its limits, requests and devices. */
void resources_translate(struct kube_container *c);

/* The limit of @resource ("cpu") in the @container's spec, in thousandths; 0: none. */
int64_t resources_limit(struct kube *k, const struct yaml *container, const char *resource);

/* The same for its request, which equals the limit if it is missing. */
int64_t resources_request(struct kube *k, const struct yaml *container, const char *resource);

/* security.c: its security context, over the pod's. */
void security_translate(struct kube_container *c);

#endif
