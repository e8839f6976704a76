/* SPDX-License-Identifier: Apache-2.0 */
/*
 * workload - the types and helpers for translating Kubernetes workloads and their pods.
 *
 * A workload is an object that runs pods, such as a Deployment or a Job. It becomes one Compose
 * service for its main container. Each further container (a sidecar) becomes a service that shares
 * the main service's network, and each init container becomes an entry in the main service's
 * pre_start list.
 *
 * Mistakes are reported with kube_error(), and the translation goes on. Fields that are never
 * marked as read get a warning at the end (kube_internal.h). All memory belongs to the struct kube.
 */
#ifndef WHERRY_CLI_KUBE_WORKLOAD_WORKLOAD_H
#define WHERRY_CLI_KUBE_WORKLOAD_WORKLOAD_H

#include "cli/kube/kube_internal.h"

struct claim;
struct variables;

enum {
    WORKLOAD_REPLICAS_MAX = 10000,
    WORKLOAD_SECONDS_MAX = INT32_MAX,
    POD_CONTAINERS_MAX = 64,
    POD_LIST_MAX = 256, /* the most volumes, mounts, files or ports in one list */
};

enum workload_mode {
    WORKLOAD_REPLICATED, /* a Deployment, a ReplicaSet, or a Pod that always restarts */
    WORKLOAD_STATEFUL,   /* a StatefulSet */
    WORKLOAD_GLOBAL,     /* a DaemonSet */
    WORKLOAD_JOB,        /* a Job, a CronJob, or a Pod that runs to completion */
};

/* All workloads in the manifests that are translated together. */
struct workloads {
    struct kube *k;
    struct workload **items;
    size_t items_n;
    struct claim **claims;
    size_t claims_n;
    size_t text_bytes;   /* the total size of all variables and arguments so far */
    bool told_of_login;  /* the warning about imagePullSecrets was given */
    bool told_of_copies; /* the warning about replicated storage classes was given */
};

struct workload {
    struct kube *k;
    struct workloads *all;
    const struct kube_object *object;
    enum workload_mode mode;
    const struct yaml *spec;            /* the workload's spec; for a CronJob, its jobs' spec */
    const struct yaml *metadata;        /* the pod template's metadata, or NULL */
    const struct yaml *claim_templates; /* a StatefulSet's volumeClaimTemplates, or NULL */
    struct kube_pod *pod;
    struct kube_container *main; /* NULL if the pod has no container, which is an error */
    struct kube_container **containers;
    size_t containers_n;
    int64_t fs_group; /* the pod's fsGroup, or -1 */
    bool indexed;     /* a Job whose pods are told their index */
    bool exclusive;   /* an old pod must stop before its replacement starts */
    /* @sole_writer is a single-writer claim that the workload writes to, or NULL.
     * @sole_writer_remote is true if such a claim is on a file server. */
    const struct yaml *sole_writer;
    bool sole_writer_remote;
};

enum container_role {
    /* The pod's default-container. Without that annotation, it is the first container that writes
     * to a claim, else the first with a readiness probe, else the first. */
    ROLE_MAIN,
    ROLE_SIDECAR, /* any other container that keeps running */
    ROLE_INIT,    /* an init container that runs to completion */
};

struct kube_container {
    struct kube *k;
    struct workload *workload;
    enum container_role role;
    const char *name;
    const struct yaml *spec;
    struct yaml *service; /* its Compose service, or its entry of pre_start */
    /* Where its options go: @service, or for an init container the x-wherry mapping in @service. */
    struct yaml *options;
    struct variables *variables;
    const char *service_name; /* the name of a sidecar's Compose service */
    bool is_early;            /* it is a sidecar that is listed in initContainers */
    bool expands;             /* it has a "$(NAME)" that the node must replace */
    size_t files_n; /* the number of files mounted from ConfigMaps, Secrets and the downward API */
};

/* --- field_helpers.c ----------------------------------------------------------------------- */

/* Like kube_list(), but a list of more than @max items is reported as an error and treated as
 * missing. */
const struct yaml *workload_list(struct kube *k, const struct yaml *node, const char *path,
                                 size_t max);

/* Return item @i of @list if it is a mapping, or else NULL. An item that is neither a mapping nor
 * null is reported as an error. */
const struct yaml *workload_item(struct kube *k, const struct yaml *list, size_t i);

/* Return the mapping in @list whose name is @name, or NULL. Marks nothing as read. */
const struct yaml *workload_named(const struct yaml *list, const char *name);

/* Return the text of the scalar at @key of @map, or NULL. Does not mark the scalar as read. */
const char *workload_peek(const struct yaml *map, const char *key);

/* Add the field at @path to the warning about fields without effect, unless its value is @usual,
 * the default that the Kubernetes API server fills in. */
void workload_no_effect_unless(struct kube *k, const struct yaml *node, const char *path,
                               const char *usual);

/* Set @path below @map to a duration of @seconds, capped at a year. The other arguments are as for
 * kube_put_text(). */
void workload_put_seconds(struct kube *k, struct yaml *map, const char *path, const struct yaml *at,
                          int64_t seconds);

/* Return @bytes as Compose writes a size, such as "512m". The text belongs to @k. */
const char *workload_size(struct kube *k, int64_t bytes);

/* Return the quantity in @node, such as "1.5Gi" or "250m", in thousandths. Returns 0 if the
 * quantity is missing or invalid. An invalid quantity is reported as an error. */
int64_t workload_quantity(struct kube *k, const struct yaml *node);

/* --- the workload ---------------------------------------------------------------------------- */

/* replicas_and_updates.c: controller_read_count() sets w->pod->replicas before pod_translate().
 * After that, controller_translate() writes how the pods run and are replaced into the Compose
 * service. */
void controller_read_count(struct workload *w);
void controller_translate(struct workload *w);

/* jobs.c: for a Job, a CronJob, or a Pod that runs to completion, call these two functions instead
 * of controller_read_count() and controller_translate(). */
void job_read_count(struct workload *w);
void job_translate(struct workload *w);

/* Translate Helm's hooks. The pre-install hooks are also added to the depends_on of the other
 * workloads, because nodes of release 0.10.0 support no other way of ordering. */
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

/* placement.c: translate the pod's node selector and affinities. */
void placement_translate(struct workload *w);

/* Restrict @w to the nodes that match @selector, a mapping with nodeSelectorTerms. @selector may be
 * NULL. */
void placement_require(struct workload *w, const struct yaml *selector);

/* --- a container ----------------------------------------------------------------------------- */

/* probes.c: translate the container's probes and lifecycle hooks. */
void probes_translate(struct kube_container *c);

/* resources.c: translate the container's limits, requests and devices. */
void resources_translate(struct kube_container *c);

/* Return the limit of @resource ("cpu") in the container spec @container, in thousandths, or 0 if
 * there is no limit. */
int64_t resources_limit(struct kube *k, const struct yaml *container, const char *resource);

/* Return the request of @resource in @container, in thousandths. A missing request equals the
 * limit. */
int64_t resources_request(struct kube *k, const struct yaml *container, const char *resource);

/* security.c: translate the container's security context, which overrides the pod's. */
void security_translate(struct kube_container *c);

#endif
