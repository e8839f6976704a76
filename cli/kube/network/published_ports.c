/* SPDX-License-Identifier: Apache-2.0 */
/* NodePort and LoadBalancer Services, and externalIPs, as published ports. */
#include "base/base.h"
#include "cli/kube/network/kube_service.h"

enum {
    HTTP_PORT = 80,
    HTTPS_PORT = 443,
};

struct published {
    const struct kube_pod *pod;
    const char *address; /* NULL: all */
    const char *protocol;
    int64_t port; /* 0: the cluster picks one */
    int64_t target;
    int64_t slot; /* 0: any replica */
};

struct publishing {
    struct kube *k;
    struct published *ports;
    size_t ports_n;
};

static bool have_same_target(const struct published *a, const struct published *b)
{
    return a->pod == b->pod && a->target == b->target && a->slot == b->slot;
}

/* The earlier port that has the number of @port, or NULL. */
static const struct published *find_taken(const struct publishing *p, const struct published *port)
{
    for (size_t i = 0; i < p->ports_n; i++) {
        const struct published *other = &p->ports[i];
        if (other->port == port->port && str_equal(other->protocol, port->protocol) &&
            (!other->address || !port->address || str_equal(other->address, port->address)) &&
            (port->port || have_same_target(other, port)))
            return other;
    }
    return NULL;
}

/* A hostPort has its number first. */
static void note_host_ports(struct publishing *p, const struct kube_pod *pod)
{
    for (size_t i = 0; i < pod->ports_n; i++) {
        const struct yaml *number = yaml_get(pod->ports[i].at, "hostPort");
        const int64_t port = number && number->text ? strtoll(number->text, NULL, 10) : 0;
        if (port > 0)
            LIST_ADD(p->ports) = (struct published){
                pod, NULL, pod->ports[i].protocol, port, pod->ports[i].number, 0};
    }
}

static void publish(struct publishing *p, const struct yaml *at, struct published port)
{
    struct kube *k = p->k;
    const struct published *other = find_taken(p, &port);
    if (other && have_same_target(other, &port))
        return;
    if (p->ports_n >= KUBE_PORTS_MAX) {
        kube_error(k, at, "too many published ports (limit %d)", KUBE_PORTS_MAX);
        return;
    }
    if (other) {
        kube_warn(k, at,
                  "port %" PRId64 " is already published for %s, so this Service is published on a "
                  "free port from 30000 on",
                  port.port, other->pod->name);
        port.port = 0;
    }
    LIST_ADD(p->ports) = port;
    struct yaml *item = kube_add_map(k, kube_put_list(k, port.pod->service, "ports", NULL), at);
    kube_put_int(k, item, "target", NULL, port.target);
    if (port.port)
        kube_put_int(k, item, "published", NULL, port.port);
    if (port.slot)
        kube_put_int(k, item, "x-wherry.slot", NULL, port.slot);
    kube_put_text(k, item, "host_ip", NULL, port.address);
    if (str_equal(port.protocol, "udp"))
        kube_put_text(k, item, "protocol", NULL, "udp");
}

/* The first pod that has the port, or NULL. Only one service can publish a number. */
static const struct kube_pod *choose_pod(struct kube *k, const struct kube_service *service,
                                         const struct kube_service_port *port)
{
    const struct kube_pod *chosen = NULL;
    size_t running = 0;
    for (size_t i = 0; i < service->pods_n; i++) {
        const struct kube_pod *pod = service->pods[i];
        const bool runs = pod->replicas > 0 || str_equal(pod->object->kind, "DaemonSet");
        if (!kube_service_target(port, pod))
            continue;
        if (!chosen || (runs && running == 0))
            chosen = pod;
        running += runs;
    }
    if (running > 1)
        kube_warn(k, port->at,
                  "is published only for %s: a published port cannot lead to several workloads",
                  chosen->name);
    return chosen;
}

/* The Service's own port, which a load balancer or an external address would answer on. */
static void publish_own_port(struct publishing *p, const struct kube_service *service,
                             const struct kube_service_port *port, struct published to,
                             bool has_node_port)
{
    const struct yaml *addresses = kube_list(p->k, service->spec, "externalIPs");
    if (str_equal(port->protocol, "tcp") && (port->port == HTTP_PORT || port->port == HTTPS_PORT)) {
        if (has_node_port && port->node_port == port->port)
            return;
        kube_warn(
            p->k, port->at,
            "Wherry's HTTP ingress needs port %" PRId64 ", so this Service port is published %s",
            port->port,
            has_node_port ? "only on its nodePort"
                          : "on a free port from 30000 on; set nodePort to choose the number, "
                            "or add an Ingress");
        if (!has_node_port)
            publish(p, port->at, to);
        return;
    }
    to.port = port->port;
    if (service->type == KUBE_LOAD_BALANCER)
        publish(p, port->at, to);
    for (size_t i = 0; i < kube_count(addresses) && service->type != KUBE_LOAD_BALANCER; i++) {
        to.address = kube_required(p->k, addresses->items[i], "");
        if (to.address)
            publish(p, addresses->items[i], to);
    }
}

static void publish_port(struct publishing *p, const struct kube_service *service,
                         const struct kube_service_port *port)
{
    const struct kube_pod *pod = choose_pod(p->k, service, port);
    if (!pod)
        return;
    const struct published to = {pod,
                                 NULL,
                                 port->protocol,
                                 0,
                                 kube_service_target(port, pod),
                                 kube_service_slot(service, pod)};
    const bool is_node_port = service->type == KUBE_NODE_PORT;
    if (pod->host_network) {
        if (to.target != (is_node_port ? port->node_port : port->port))
            kube_warn(p->k, port->at,
                      "is not published: with hostNetwork, clients connect to port %" PRId64
                      " of the node that runs %s",
                      to.target, pod->name);
        return;
    }
    /* The API server gives every load balancer node ports, which nobody uses. */
    const bool has_node_port =
        is_node_port || (service->type == KUBE_LOAD_BALANCER && port->node_port &&
                         !yaml_get(service->spec, "clusterIPs"));
    if (has_node_port)
        publish(p, port->at,
                (struct published){pod, NULL, to.protocol, port->node_port, to.target, to.slot});
    if (!is_node_port || !kube_is_empty(kube_get(p->k, service->spec, "externalIPs")))
        publish_own_port(p, service, port, to, has_node_port);
}

static void refuse_ranges(struct kube *k, const struct yaml *at)
{
    bool open = kube_is_empty(at) || str_equal(at->text, "0.0.0.0/0");
    for (size_t i = 0; !open && at->kind == YAML_LIST && i < at->n; i++)
        open = str_equal(at->items[i]->text, "0.0.0.0/0");
    if (!open)
        kube_error(k, at,
                   "cannot be enforced, because a published port accepts all clients; remove it "
                   "and use a firewall, or use an Ingress with an allow-list");
}

/* False if the load balancer is a private one, which ports on all nodes cannot stand in for. */
static bool read_load_balancer(struct kube *k, const struct kube_service *service)
{
    const struct yaml *class = kube_get(k, service->spec, "loadBalancerClass");
    const struct yaml *private = class && kube_matches(class->text, "tailscale") ? class : NULL;
    if (!private)
        kube_no_effect(k, service->spec, "loadBalancerClass");
    refuse_ranges(k, kube_accept(k, service->spec, "loadBalancerSourceRanges"));
    if (!kube_is_empty(kube_get(k, service->spec, "loadBalancerIP")))
        kube_warn(k, kube_get(k, service->spec, "loadBalancerIP"),
                  "is ignored: the ports are published on the addresses of all nodes");
    for (size_t i = 0; i < kube_count(service->annotations); i++) {
        const char *key = service->annotations->pairs[i].key->text;
        const struct yaml *value = service->annotations->pairs[i].value;
        if (kube_matches(key, "*/*source-ranges"))
            refuse_ranges(k, value);
        else if (kube_matches(key, "*/*load-balancer*") &&
                 kube_matches(value->text,
                              str_ends(key, "-internal") ? "true 0.0.0.0/0" : "internal"))
        private = value;
        else if (kube_matches(key, "metallb.*/*IPs lbipam.cilium.io/ips io.cilium/lb-ipam-ips "
                                   "kube-vip.io/loadbalancerIPs"))
            kube_warn(k, value,
                      "is ignored: the ports are published on the addresses of all nodes");
    }
    if (private)
        kube_warn(k, private,
                  "asks for a private load balancer, so no port is published; remove it to publish "
                  "them on all nodes");
    return !private;
}

/* These have a meaning, here or in another pass, or had none in Kubernetes either. */
#define QUIET_ANNOTATIONS                                                                          \
    "kubectl.kubernetes.io/* meta.helm.sh/* helm.sh/* */tolerate-unready-endpoints "               \
    "traefik.ingress.kubernetes.io/service.serversscheme "                                         \
    "traefik.ingress.kubernetes.io/service.sticky.cookie*"

void kube_publish_services(struct kube *k, const struct kube_services *services)
{
    struct publishing p = {.k = k};
    for (size_t i = 0; i < k->pods_n; i++)
        note_host_ports(&p, k->pods[i]);
    for (size_t i = 0; i < services->n; i++) {
        struct kube_service *service = &services->items[i];
        bool wanted = !kube_is_empty(kube_short_list(k, service->spec, "externalIPs")) ||
                      service->type == KUBE_NODE_PORT;
        if (service->type == KUBE_LOAD_BALANCER) {
            wanted = read_load_balancer(k, service);
        } else {
            kube_accept(k, service->spec, "loadBalancerSourceRanges");
            kube_no_effect(k, service->spec, "loadBalancerIP");
        }
        for (size_t a = 0; a < kube_count(service->annotations); a++)
            if (!kube_matches(service->annotations->pairs[a].key->text, QUIET_ANNOTATIONS))
                kube_no_effect_named(k, NULL, "annotations of Services");
        if (wanted && !service->has_selector)
            kube_warn(k, service->spec, "is not published, because it has no selector");
        for (size_t n = 0; wanted && n < service->ports_n; n++)
            publish_port(&p, service, &service->ports[n]);
    }
    free(p.ports);
}
