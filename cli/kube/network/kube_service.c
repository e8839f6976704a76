/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/kube/network/kube_service.h"

#include "base/base.h"

#include <fnmatch.h>

#define POD_NAME_LABEL  "statefulset.kubernetes.io/pod-name"
#define POD_INDEX_LABEL "apps.kubernetes.io/pod-index"

const char *kube_annotation(const struct yaml *annotations, const char *key)
{
    const struct yaml *value = yaml_get(annotations, key);
    return value && value->kind == YAML_SCALAR ? value->text : NULL;
}

bool kube_matches(const char *text, const char *patterns)
{
    cleanup_free char *copy = str_copy(patterns);
    for (char *rest = copy, *pattern; text && (pattern = strsep(&rest, " "));)
        if (fnmatch(pattern, text, FNM_CASEFOLD) == 0)
            return true;
    return false;
}

const struct yaml *kube_short_list(struct kube *k, const struct yaml *node, const char *path)
{
    const struct yaml *list = kube_list(k, node, path);
    if (kube_count(list) <= KUBE_SHORT_LIST_MAX)
        return list;
    kube_error(k, kube_accept(k, list, ""), "has too many items (limit %d)", KUBE_SHORT_LIST_MAX);
    return NULL;
}

bool kube_pod_is_job(const struct kube_pod *pod)
{
    const struct yaml *mode = kube_peek(pod->service, "deploy.mode");
    return mode && str_ends(mode->text, "-job");
}

struct kube_service *kube_service_find(const struct kube_services *services, const char *namespace,
                                       const char *name)
{
    for (size_t i = 0; name && i < services->n; i++)
        if (str_equal(services->items[i].object->name, name) &&
            str_equal(services->items[i].object->namespace, namespace))
            return &services->items[i];
    return NULL;
}

int64_t kube_service_target(const struct kube_service_port *port, const struct kube_pod *pod)
{
    for (size_t i = 0; !port->target && i < pod->ports_n; i++)
        if (str_equal(pod->ports[i].name, port->target_name) &&
            str_equal(pod->ports[i].protocol, port->protocol))
            return pod->ports[i].number;
    return port->target;
}

/* --- selectors ------------------------------------------------------------------------------- */

static int64_t first_ordinal(const struct kube_pod *pod)
{
    const struct yaml *first = kube_peek(pod->service, "x-wherry.stateful.first");
    return first ? strtoll(first->text, NULL, 10) : 0;
}

/* An only replica needs no slot, so its Service also works while older nodes are in the cluster. */
int64_t kube_service_slot(const struct kube_service *service, const struct kube_pod *pod)
{
    if (!service->has_ordinal || !str_equal(pod->object->kind, "StatefulSet"))
        return 0;
    const int64_t slot = service->ordinal - first_ordinal(pod) + 1;
    return slot == 1 && pod->replicas <= 1 ? 0 : slot;
}

/* A StatefulSet labels each replica with its name and number. That is noted in @service. */
static bool selects(struct kube_service *service, const struct yaml *selector,
                    const struct kube_pod *pod)
{
    int64_t ordinal = -1;
    for (size_t i = 0; i < selector->n; i++) {
        const char *key = selector->pairs[i].key->text, *value = selector->pairs[i].value->text;
        const struct yaml *label = yaml_get(pod->labels, key);
        if (label && str_equal(label->text, value))
            continue;
        if (!str_equal(pod->object->kind, "StatefulSet"))
            return false;
        cleanup_free char *prefix =
            str_equal(key, POD_NAME_LABEL) ? str_printf("%s-", pod->object->name) : str_copy("");
        if (!kube_matches(key, POD_NAME_LABEL " " POD_INDEX_LABEL) || !str_starts(value, prefix) ||
            value[strlen(prefix) + strspn(value + strlen(prefix), "0123456789")])
            return false;
        const int64_t number = strtoll(value + strlen(prefix), NULL, 10);
        if (!value[strlen(prefix)] || number < first_ordinal(pod) || number > INT32_MAX ||
            (ordinal >= 0 && number != ordinal))
            return false;
        ordinal = number;
    }
    if (ordinal >= 0) {
        service->has_ordinal = true;
        service->ordinal = ordinal;
    }
    return true;
}

static bool serves_a_port(const struct kube_service *service, const struct kube_pod *pod)
{
    for (size_t i = 0; i < service->ports_n; i++)
        if (kube_service_target(&service->ports[i], pod))
            return true;
    return service->ports_n == 0 || service->headless;
}

/* Charts often give their jobs the labels of the server, which is all that the Service means. */
static void select_pods(struct kube *k, struct kube_service *service, const struct yaml *selector)
{
    bool any = false;
    for (int jobs = 0; jobs <= 1 && service->pods_n == 0; jobs++)
        for (size_t i = 0; i < k->pods_n; i++) {
            struct kube_pod *pod = k->pods[i];
            if (!str_equal(pod->object->namespace, service->object->namespace) ||
                !selects(service, selector, pod) || kube_pod_is_job(pod) != jobs)
                continue;
            any = true;
            if (serves_a_port(service, pod))
                LIST_ADD(service->pods) = pod;
        }
    kube_own(k, service->pods);
    if (!any)
        kube_warn(k, selector, "matches no workload in this input, so the Service is ignored");
    for (size_t i = 0; any && i < service->ports_n; i++) {
        const struct kube_service_port *port = &service->ports[i];
        bool served = false;
        for (size_t p = 0; p < service->pods_n; p++)
            served |= kube_service_target(port, service->pods[p]) != 0;
        if (!served)
            kube_warn(k, port->at,
                      "no container has a port called '%.64s', so this port is ignored",
                      port->target_name);
    }
}

/* --- the object ------------------------------------------------------------------------------ */

static bool read_port(struct kube *k, const struct yaml *at, struct kube_service_port *ret)
{
    static const char *const protocols[] = {"TCP", "UDP", "SCTP", NULL};
    const int protocol = kube_choice(k, at, "protocol", protocols, 0);
    const char *target = str_or_empty(kube_text(k, at, "targetPort"));
    *ret = (struct kube_service_port){.at = at,
                                      .name = kube_text(k, at, "name"),
                                      .app_protocol = kube_text(k, at, "appProtocol"),
                                      .protocol = protocol == 1 ? "udp" : "tcp",
                                      .node_port = kube_int(k, at, "nodePort", 0, UINT16_MAX, 0)};
    if (kube_required(k, at, "port"))
        ret->port = kube_int(k, at, "port", 1, UINT16_MAX, 0);
    if (target[strspn(target, "-0123456789")])
        ret->target_name = target;
    else if (!*target || !(ret->target = kube_int(k, at, "targetPort", 0, UINT16_MAX, 0)))
        ret->target = ret->port;
    if (protocol == 2)
        kube_warn(k, at, "SCTP is not supported, so this port is ignored");
    return ret->port != 0 && protocol != 2;
}

static void read_traffic_settings(struct kube *k, const struct kube_service *service)
{
    static const char *const affinities[] = {"None", "ClientIP", NULL};
    static const char *const policies[] = {"Cluster", "Local", NULL};
    const struct yaml *spec = service->spec;
    kube_accept(k, spec, "sessionAffinityConfig");
    if (kube_choice(k, spec, "sessionAffinity", affinities, 0) == 1)
        kube_warn(
            k, kube_get(k, spec, "sessionAffinity"),
            "ClientIP is ignored: with several replicas, each connection goes to any of them");
    /* Local is for keeping the client's address, which published ports always do. */
    kube_choice(k, spec, "externalTrafficPolicy", policies, 0);
    kube_accept(k, spec, "healthCheckNodePort");
    kube_accept(k, spec, "allocateLoadBalancerNodePorts");
    if (kube_choice(k, spec, "internalTrafficPolicy", policies, 0) == 1)
        kube_warn(k, kube_get(k, spec, "internalTrafficPolicy"),
                  "Local is ignored: connections go to tasks on any node");
    kube_no_effect(k, spec, "trafficDistribution");
    const struct yaml *families = kube_accept(k, kube_list(k, spec, "ipFamilies"), "");
    if (str_equal(kube_text(k, spec, "ipFamilyPolicy"), "RequireDualStack") ||
        (kube_count(families) == 1 && str_equal(families->items[0]->text, "IPv6")))
        kube_warn(k, spec, "IPv6 is ignored: the networks of manifests have only IPv4");
}

static void read_service(struct kube *k, const struct kube_object *object,
                         struct kube_service *service)
{
    static const char *const types[] = {"ClusterIP", "NodePort", "LoadBalancer", "ExternalName",
                                        NULL};
    const struct yaml *spec = kube_map(k, object->root, "spec");
    const struct yaml *ports = kube_short_list(k, spec, "ports");
    const struct yaml *selector = kube_texts(k, spec, "selector");
    const char *address = str_or_empty(kube_text(k, spec, "clusterIP"));
    *service = (struct kube_service){
        .object = object,
        .spec = spec,
        .annotations = kube_texts(k, object->root, "metadata.annotations"),
        .type = (enum kube_service_type)kube_choice(k, spec, "type", types, KUBE_CLUSTER_IP),
        .headless = str_equal(address, "None"),
        .ports = kube_own(k, mem_alloc(kube_count(ports), sizeof(*service->ports)))};
    /* The API server fills in both, and a user only the first. */
    if (!kube_accept(k, spec, "clusterIPs") && *address && !service->headless)
        kube_warn(k, kube_get(k, spec, "clusterIP"),
                  "is ignored: the Service gets another address, so clients must use its name");
    for (size_t i = 0; i < kube_count(ports); i++)
        service->ports_n += read_port(k, ports->items[i], &service->ports[service->ports_n]);
    for (size_t i = 0; service->type == KUBE_CLUSTER_IP && i < service->ports_n; i++)
        if (service->ports[i].node_port)
            kube_warn(k, kube_get(k, service->ports[i].at, "nodePort"),
                      "is ignored; to publish the port, set the Service's type to NodePort");
    read_traffic_settings(k, service);
    service->has_selector = kube_count(selector) > 0 && service->type != KUBE_EXTERNAL_NAME;
    if (service->has_selector)
        select_pods(k, service, selector);
}

struct kube_services kube_services_read(struct kube *k)
{
    struct kube_services services = {0};
    size_t ports = 0;
    KUBE_EACH (k, "Service", object) {
        struct kube_service *service = &ARRAY_ADD(services.items, services.n);
        if (ports > KUBE_PORTS_MAX) {
            *service = (struct kube_service){.object = object};
            kube_accept(k, object->root, "");
            continue;
        }
        read_service(k, object, service);
        ports += (service->ports_n ? service->ports_n : 1) * service->pods_n;
        if (ports <= KUBE_PORTS_MAX)
            continue;
        kube_error(k, object->root, "the Services have too many ports (limit %d)", KUBE_PORTS_MAX);
        service->pods_n = 0;
    }
    kube_own(k, services.items);
    return services;
}
