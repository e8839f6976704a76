/* SPDX-License-Identifier: Apache-2.0 */
/* The DNS names of Services, and the ports that their addresses translate. */
#include "base/base.h"
#include "cli/kube/network/kube_service.h"
#include "store/network/service_names.h"

#define NODE_NAME_SERVER   "169.254.1.1"
#define UNREADY_ANNOTATION "service.alpha.kubernetes.io/tolerate-unready-endpoints"

/* The Services of a pod share its address as long as they agree on where each port leads. */
struct claim {
    const struct kube_pod *pod;
    const struct kube_service *service;
    const char *protocol;
    int64_t port, target;
};

struct naming {
    struct kube *k;
    struct claim *claims;
    size_t claims_n;
};

static const char *full_name(struct kube *k, const struct kube_service *service)
{
    return kube_printf(k, "%s.%s.svc." KUBE_DOMAIN, service->object->name,
                       service->object->namespace);
}

static struct yaml *list_of(struct kube *k, const struct kube_pod *pod, const char *key)
{
    return kube_put_list(k, kube_put_map(k, pod->service, "x-wherry", NULL), key, NULL);
}

/* --- ports ----------------------------------------------------------------------------------- */

static const struct claim *find_claim(const struct naming *n, const struct kube_pod *pod,
                                      const char *protocol, int64_t port)
{
    for (size_t i = 0; i < n->claims_n; i++)
        if (n->claims[i].pod == pod && n->claims[i].port == port &&
            str_equal(n->claims[i].protocol, protocol))
            return &n->claims[i];
    return NULL;
}

/* The first port of @service that differs from its target in @pod, or NULL. */
static const struct kube_service_port *translated_port(const struct kube_service *service,
                                                       const struct kube_pod *pod)
{
    for (size_t i = 0; i < service->ports_n && !service->headless; i++) {
        const int64_t target = kube_service_target(&service->ports[i], pod);
        if (target && target != service->ports[i].port)
            return &service->ports[i];
    }
    return NULL;
}

static const struct claim *find_conflict(const struct naming *n, const struct kube_service *service,
                                         const struct kube_pod *pod)
{
    for (size_t i = 0; i < service->ports_n; i++) {
        const struct kube_service_port *port = &service->ports[i];
        const struct claim *claim = find_claim(n, pod, port->protocol, port->port);
        const int64_t target = kube_service_target(port, pod);
        if (claim && target && claim->target != target)
            return claim;
    }
    return NULL;
}

static void add_port(struct kube *k, struct yaml *list, const struct kube_service_port *port,
                     int64_t target)
{
    kube_add_text(k, list, port->at,
                  kube_printf(k, "%" PRId64 ":%" PRId64 "%s", port->port, target,
                              str_equal(port->protocol, "udp") ? "/udp" : ""));
}

static void claim_ports(struct naming *n, const struct kube_service *service,
                        const struct kube_pod *pod)
{
    for (size_t i = 0; i < service->ports_n; i++) {
        const struct kube_service_port *port = &service->ports[i];
        const int64_t target = kube_service_target(port, pod);
        if (!target || find_claim(n, pod, port->protocol, port->port))
            continue;
        LIST_ADD(n->claims) = (struct claim){pod, service, port->protocol, port->port, target};
        if (target != port->port)
            add_port(n->k, list_of(n->k, pod, "service-ports"), port, target);
    }
}

static bool has_port_name(const struct kube_pod *pod, const char *name, const char *protocol)
{
    const struct yaml *list = kube_peek(pod->service, "x-wherry.service-ports");
    for (size_t i = 0; i < kube_count(list); i++) {
        const struct yaml *has = kube_peek(list->items[i], "name");
        if (has && str_equal(has->text, name) &&
            !kube_peek(list->items[i], "protocol") == str_equal(protocol, "tcp"))
            return true;
    }
    return false;
}

/* For SRV records, by which the clients of a headless Service find its tasks. */
static void name_ports(struct naming *n, const struct kube_service *service,
                       const struct kube_pod *pod)
{
    for (size_t i = 0; i < service->ports_n; i++) {
        const struct kube_service_port *port = &service->ports[i];
        const int64_t target = kube_service_target(port, pod);
        const struct claim *claim = find_claim(n, pod, port->protocol, target);
        if (!target || !*str_or_empty(port->name) || has_port_name(pod, port->name, port->protocol))
            continue;
        if (claim && claim->target != target) {
            kube_warn(n->k, port->at,
                      "gets no SRV record, because Service %s maps this port number to another "
                      "targetPort",
                      claim->service->object->name);
            continue;
        }
        struct yaml *item = kube_add_map(n->k, list_of(n->k, pod, "service-ports"), port->at);
        kube_put_text(n->k, item, "name", NULL, port->name);
        kube_put_int(n->k, item, "port", NULL, target);
        if (str_equal(port->protocol, "udp"))
            kube_put_text(n->k, item, "protocol", NULL, "udp");
    }
}

/* --- names ----------------------------------------------------------------------------------- */

/* With a NULL @answer it is the service's address. */
static void add_name(struct kube *k, const struct kube_service *service, const struct kube_pod *pod,
                     const char *name, const char *answer)
{
    struct yaml *list = list_of(k, pod, "names");
    if (!answer) {
        kube_add_text(k, list, service->object->root, name);
        return;
    }
    struct yaml *item = kube_add_map(k, list, service->object->root);
    kube_put_text(k, item, "name", NULL, name);
    kube_put_text(k, item, "answer", NULL, answer);
}

static struct yaml *add_entry(struct kube *k, const struct kube_service *service,
                              const struct kube_pod *pod)
{
    struct yaml *item = kube_add_map(k, list_of(k, pod, "names"), service->object->root);
    kube_put_text(k, item, "name", NULL, full_name(k, service));
    return item;
}

/* With ports, the name @item has an address of its own. */
static void give_address(struct kube *k, const struct kube_service *service,
                         const struct kube_pod *pod, struct yaml *item)
{
    for (size_t i = 0; i < service->ports_n; i++) {
        const int64_t target = kube_service_target(&service->ports[i], pod);
        if (target)
            add_port(k, kube_put_list(k, item, "ports", NULL), &service->ports[i], target);
    }
}

static void warn_of_untranslated(struct kube *k, const struct kube_pod *pod,
                                 const struct kube_service_port *port)
{
    kube_warn(k, port->at,
              "is not forwarded to its targetPort, which Wherry cannot do for %s: clients that "
              "use the Service's name must connect to port %" PRId64,
              pod->host_network ? "hostNetwork" : "a job", kube_service_target(port, pod));
}

/* Let the pod's address translate the ports of @service, of which @port is the first that needs it.
 * False if another Service has one of them, so that this one needs an address of its own. */
static bool share_address(struct naming *n, const struct kube_service *service,
                          const struct kube_pod *pod, const struct kube_service_port *port)
{
    if (pod->host_network || kube_pod_is_job(pod))
        warn_of_untranslated(n->k, pod, port);
    else if (find_conflict(n, service, pod))
        return false;
    else
        claim_ports(n, service, pod);
    return true;
}

/* Replicas announce the address of such a Service to their peers, so it must outlast the task. */
static void name_replica(struct naming *n, const struct kube_service *service,
                         const struct kube_pod *pod, bool unready)
{
    const struct kube_service_port *port = translated_port(service, pod);
    struct yaml *item = add_entry(n->k, service, pod);
    kube_put_int(n->k, item, "slot", NULL, kube_service_slot(service, pod));
    kube_put_text(n->k, item, "answer", NULL, unready ? "all-tasks" : "tasks");
    if (service->headless)
        name_ports(n, service, pod);
    else if (!pod->host_network)
        give_address(n->k, service, pod, item);
    else if (port)
        warn_of_untranslated(n->k, pod, port);
}

static void name_pod(struct naming *n, const struct kube_service *service,
                     const struct kube_pod *pod, bool unready)
{
    struct kube *k = n->k;
    const struct kube_service_port *port = translated_port(service, pod);
    const char *tasks = unready ? "all-tasks" : "tasks", *name = full_name(k, service);
    /* Without ports to translate, the tasks' own addresses serve as well as the service's. */
    const bool direct = service->headless || (!port && (unready || find_conflict(n, service, pod)));
    if (kube_service_slot(service, pod)) {
        name_replica(n, service, pod, unready);
        return;
    }
    if (port && !share_address(n, service, pod, port))
        give_address(k, service, pod, add_entry(k, service, pod));
    else
        add_name(k, service, pod, name, direct ? tasks : NULL);
    if (service->headless)
        name_ports(n, service, pod);
    else if (unready && !direct)
        kube_warn(k, service->spec,
                  "publishNotReadyAddresses is ignored where port and targetPort differ");
    const char *hostname = kube_text(k, pod->spec, "hostname");
    if (*str_or_empty(hostname) && str_equal(pod->subdomain, service->object->name) &&
        !str_equal(pod->object->kind, "StatefulSet"))
        add_name(k, service, pod, kube_printf(k, "%s.%s", hostname, name), tasks);
}

static void name_service(struct naming *n, const struct kube_service *service, bool translating)
{
    const bool unready =
        kube_bool(n->k, service->spec, "publishNotReadyAddresses", false) ||
        str_equal(kube_annotation(service->annotations, UNREADY_ANNOTATION), "true");
    for (size_t i = 0; i < service->pods_n; i++)
        if ((translated_port(service, service->pods[i]) != NULL) == translating)
            name_pod(n, service, service->pods[i], unready);
}

/* Any service can hold the name, since a stack's names count for all of it. */
static void name_external(struct kube *k, const struct kube_service *service)
{
    const char *target = kube_required(k, service->spec, "externalName");
    if (target && k->pods_n == 0)
        kube_warn(k, service->spec,
                  "is ignored, because the input has no workloads: deploy this ExternalName "
                  "Service together with the workloads that use it");
    if (!target || k->pods_n == 0)
        return;
    struct yaml *item = kube_add_map(k, list_of(k, k->pods[0], "names"), service->object->root);
    kube_put_text(k, item, "name", NULL, full_name(k, service));
    kube_put_text(k, item, "cname", kube_get(k, service->spec, "externalName"), target);
}

/* A container in the node's network asks as the node, which has no domains of its own. */
static void put_domains(struct kube *k, const struct kube_pod *pod)
{
    const char *const domains[] = {kube_printf(k, "%s.svc." KUBE_DOMAIN, pod->object->namespace),
                                   "svc." KUBE_DOMAIN, KUBE_DOMAIN};
    const struct yaml *policy = yaml_get(pod->spec, "dnsPolicy");
    for (size_t i = 0; i < ARRAY_SIZE(domains) && !pod->host_network; i++)
        kube_add_text(k, list_of(k, pod, "domains"), NULL, domains[i]);
    if (!pod->host_network || !policy || !str_equal(policy->text, "ClusterFirstWithHostNet"))
        return;
    for (size_t s = 0; s <= pod->sidecars_n; s++) {
        struct yaml *service = s ? pod->sidecars[s - 1] : pod->service;
        const struct yaml *options = kube_peek(service, "dns_opt");
        bool has_ndots = false;
        kube_add_unique(k, kube_put_list(k, service, "dns", policy), NULL, NODE_NAME_SERVER);
        for (size_t i = 0; i < ARRAY_SIZE(domains); i++)
            kube_add_unique(k, kube_put_list(k, service, "dns_search", policy), NULL, domains[i]);
        for (size_t i = 0; i < kube_count(options); i++)
            has_ndots |= str_starts(options->items[i]->text, "ndots:");
        if (!has_ndots)
            kube_add_text(k, kube_put_list(k, service, "dns_opt", policy), NULL, "ndots:5");
    }
}

/* The pod that announces @service to the others. One without a selector has none of its own. */
static const struct kube_pod *announcer_of(const struct kube *k, const struct kube_service *service)
{
    for (size_t i = 0; i < k->pods_n && !service->has_selector; i++)
        if (str_equal(k->pods[i]->object->namespace, service->object->namespace))
            return k->pods[i];
    return service->pods_n > 0 ? service->pods[0] : NULL;
}

static bool is_label(const char *name)
{
    return service_name_is_valid(str_or_empty(name)) && !strchr(name, '.');
}

/* Only a Service with an address has variables. What Kubernetes would not accept as a name, and
 * what exceeds the limit, has always been deployed, and just gets none. */
static void announce(struct kube *k, const struct kube_service *service)
{
    const struct kube_pod *pod = announcer_of(k, service);
    if (!pod || service->headless || service->type == KUBE_EXTERNAL_NAME || service->ports_n == 0 ||
        !is_label(service->object->name) ||
        kube_count(kube_peek(pod->service, "x-wherry.pod.services")) == SERVICE_NAMES_MAX)
        return;
    struct yaml *list =
        kube_put_list(k, kube_put_map(k, pod->service, "x-wherry.pod.services", NULL),
                      service->object->name, service->object->root);
    for (size_t i = 0; i < service->ports_n; i++) {
        const struct kube_service_port *port = &service->ports[i];
        struct yaml *item = kube_add_map(k, list, port->at);
        kube_put_text(k, item, "name", NULL, is_label(port->name) ? port->name : NULL);
        kube_put_int(k, item, "port", NULL, port->port);
        if (str_equal(port->protocol, "udp"))
            kube_put_text(k, item, "protocol", NULL, "udp");
    }
}

void kube_name_services(struct kube *k, const struct kube_services *services)
{
    struct naming n = {.k = k};
    /* Those that need the address come first. */
    for (int translating = 1; translating >= 0; translating--)
        for (size_t i = 0; i < services->n; i++)
            name_service(&n, &services->items[i], translating);
    free(n.claims);
    for (size_t i = 0; i < services->n; i++) {
        if (services->items[i].type == KUBE_EXTERNAL_NAME)
            name_external(k, &services->items[i]);
        announce(k, &services->items[i]);
    }
    for (size_t i = 0; i < k->pods_n; i++)
        put_domains(k, k->pods[i]);
}
