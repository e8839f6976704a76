/* SPDX-License-Identifier: Apache-2.0 */
/*
 * service - Kubernetes' Services, with the pods that they select and the ports that they lead to.
 *
 * Routes, published ports and names are all made from these. Everything belongs to the struct kube.
 */
#ifndef WHERRY_CLI_KUBE_NETWORK_SERVICE_H
#define WHERRY_CLI_KUBE_NETWORK_SERVICE_H

#include "cli/kube/kube_reader.h"

#define KUBE_DOMAIN "cluster.local"

enum {
    KUBE_SHORT_LIST_MAX = 256,
    KUBE_PORTS_MAX =
        4096, /* of all Services, each counted once for every workload that it selects */
};

enum kube_service_type {
    KUBE_CLUSTER_IP,
    KUBE_NODE_PORT,
    KUBE_LOAD_BALANCER,
    KUBE_EXTERNAL_NAME,
};

struct kube_service_port {
    const struct yaml *at;
    const char *name; /* may be NULL, like the next */
    const char *app_protocol;
    const char *protocol; /* "tcp" or "udp" */
    int64_t port;
    int64_t node_port;       /* 0: none */
    int64_t target;          /* 0: by target_name */
    const char *target_name; /* of a container's port */
};

struct kube_service {
    const struct kube_object *object;
    const struct yaml *spec;
    const struct yaml *annotations; /* or NULL */
    enum kube_service_type type;
    bool headless;
    bool has_selector;
    bool exposed; /* a route or a published port leads to it */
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

/* The Service @name in @namespace, or NULL. */
struct kube_service *kube_service_find(const struct kube_services *services, const char *namespace,
                                       const char *name);

/* The port of @pod that @port leads to; 0 if it has none of that name. */
int64_t kube_service_target(const struct kube_service_port *port, const struct kube_pod *pod);

/* The value of @key in @annotations, which may be NULL, or NULL. */
const char *kube_annotation(const struct yaml *annotations, const char *key);

/* True if @text matches one of the blank-separated @patterns (fnmatch(3)), in any case. */
bool kube_matches(const char *text, const char *patterns);

/* As kube_list(). A list of more than KUBE_SHORT_LIST_MAX items is reported, and counts as missing.
 */
const struct yaml *kube_short_list(struct kube *k, const struct yaml *node, const char *path);

/* True if @pod runs as a job, and so has no service address. */
bool kube_pod_is_job(const struct kube_pod *pod);

/* publish.c: the ports of NodePort and LoadBalancer Services, and of those with externalIPs. */
void kube_publish_services(struct kube *k, const struct kube_services *services);

/* service_dns_names.c: DNS names and service ports. It goes by kube_service.exposed. */
void kube_name_services(struct kube *k, const struct kube_services *services);

/* endpoints.c: Services without a selector, with their Endpoints and EndpointSlices. */
void kube_read_endpoints(struct kube *k, const struct kube_services *services);

/* network_policy.c: the networks of all pods, and their egress rules. It comes last. */
void kube_read_policies(struct kube *k, const struct kube_services *services);

#endif
