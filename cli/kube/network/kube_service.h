/* SPDX-License-Identifier: Apache-2.0 */
/*
 * kube_service - Kubernetes' Services, with the pods that they select and the ports that they lead
 * to.
 *
 * Ingress routes, published ports and DNS names are all made from these Services. All memory
 * belongs to the struct kube.
 */
#ifndef WHERRY_CLI_KUBE_NETWORK_KUBE_SERVICE_H
#define WHERRY_CLI_KUBE_NETWORK_KUBE_SERVICE_H

#include "cli/kube/kube_internal.h"

#define KUBE_DOMAIN "cluster.local"

enum {
    KUBE_SHORT_LIST_MAX = 256, /* the most items that kube_short_list() accepts */
    /* The most ports of all Services together. A port counts once for every workload that its
     * Service selects. */
    KUBE_PORTS_MAX = 4096,
};

enum kube_service_type {
    KUBE_CLUSTER_IP,
    KUBE_NODE_PORT,
    KUBE_LOAD_BALANCER,
    KUBE_EXTERNAL_NAME,
};

struct kube_service_port {
    const struct yaml *at;
    const char *name;         /* may be NULL */
    const char *app_protocol; /* may be NULL */
    const char *protocol;     /* "tcp" or "udp" */
    int64_t port;
    int64_t node_port;       /* 0: none */
    int64_t target;          /* the container port, or 0 if @target_name gives it */
    const char *target_name; /* the name of a container port */
};

struct kube_service {
    const struct kube_object *object;
    const struct yaml *spec;
    const struct yaml *annotations; /* or NULL */
    enum kube_service_type type;
    bool headless;
    bool has_selector;
    bool has_ordinal; /* it selects only the replica @ordinal of a StatefulSet */
    int64_t ordinal;
    struct kube_service_port *ports;
    size_t ports_n;
    struct kube_pod **pods;
    size_t pods_n;
};

struct kube_services {
    struct kube_service *items;
    size_t n;
};

/* Read all Services of the input. */
struct kube_services kube_services_read(struct kube *k);

/* Return the Service @name in @namespace, or NULL. */
struct kube_service *kube_service_find(const struct kube_services *services, const char *namespace,
                                       const char *name);

/* Return the slot of the one replica of @pod that @service selects, or 0 if it selects all. */
int64_t kube_service_slot(const struct kube_service *service, const struct kube_pod *pod);

/* Return the container port of @pod that the Service port @port leads to. Returns 0 if the target
 * is given by name and @pod has no port of that name. */
int64_t kube_service_target(const struct kube_service_port *port, const struct kube_pod *pod);

/* Return the value of @key in @annotations, or NULL if it is missing. @annotations may be NULL. */
const char *kube_annotation(const struct yaml *annotations, const char *key);

/* True if @text matches one of the blank-separated @patterns (fnmatch(3)), ignoring case. */
bool kube_matches(const char *text, const char *patterns);

/* Like kube_list(), but a list of more than KUBE_SHORT_LIST_MAX items is reported as an error and
 * treated as missing.
 */
const struct yaml *kube_short_list(struct kube *k, const struct yaml *node, const char *path);

/* True if @pod runs as a job, and so has no service address. */
bool kube_pod_is_job(const struct kube_pod *pod);

/* Publish the ports of NodePort and LoadBalancer Services, and of Services with externalIPs
 * (published_ports.c). */
void kube_publish_services(struct kube *k, const struct kube_services *services);

/* Give the Compose services the DNS names and ports of the Services that select them
 * (service_dns_names.c). */
void kube_name_services(struct kube *k, const struct kube_services *services);

/* Translate the Services that have no selector, using their Endpoints and EndpointSlices
 * (endpoints.c). */
void kube_read_endpoints(struct kube *k, const struct kube_services *services);

/* Translate the NetworkPolicies into the networks and egress rules of all pods (network_policy.c).
 * Call this after the other functions here. */
void kube_read_policies(struct kube *k, const struct kube_services *services);

#endif
