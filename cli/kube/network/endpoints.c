/* SPDX-License-Identifier: Apache-2.0 */
/* Services without a selector stand for fixed addresses, which become entries in /etc/hosts. */
#include "base/base.h"
#include "cli/kube/network/kube_service.h"

static void add_host(struct kube *k, const struct kube_pod *pod, const struct yaml *at,
                     const char *name)
{
    for (size_t i = 0; i <= pod->sidecars_n; i++) {
        struct yaml *hosts =
            kube_put_list(k, i ? pod->sidecars[i - 1] : pod->service, "extra_hosts", at);
        if (hosts->n <= OPTIONS_HOSTS_MAX) /* one more is enough for the Compose reader to refuse */
            kube_add_unique(k, hosts, at, kube_printf(k, "%s=%s", name, at->text));
    }
}

/* @at is the address. */
static void add_address(struct kube *k, const struct kube_service *service, const struct yaml *at)
{
    static const char *const suffixes[] = {"", ".svc", ".svc." KUBE_DOMAIN};
    const struct kube_object *object = service->object;
    if (!kube_text(k, at, ""))
        return;
    for (size_t p = 0; p < k->pods_n; p++) {
        const struct kube_pod *pod = k->pods[p];
        if (str_equal(pod->object->namespace, object->namespace))
            add_host(k, pod, at, object->name);
        for (size_t i = 0; i < ARRAY_SIZE(suffixes); i++)
            add_host(k, pod, at,
                     kube_printf(k, "%s.%s%s", object->name, object->namespace, suffixes[i]));
    }
}

static void check_ports(struct kube *k, const struct kube_service *service,
                        const struct yaml *ports)
{
    kube_accept(k, ports, "");
    for (size_t i = 0; i < kube_count(ports) && !service->headless; i++) {
        const char *name = kube_text(k, ports->items[i], "name");
        const int64_t number = kube_int(k, ports->items[i], "port", 1, UINT16_MAX, 0);
        for (size_t p = 0; p < service->ports_n; p++)
            if (str_equal(service->ports[p].name, name) && number &&
                service->ports[p].port != number)
                kube_error(k, ports->items[i],
                           "differs from the Service's port %" PRId64 ", and ports of addresses "
                           "outside the cluster are not translated; make the two the same",
                           service->ports[p].port);
    }
}

static void read_subsets(struct kube *k, const struct kube_service *service,
                         const struct yaml *root)
{
    const struct yaml *subsets = kube_list(k, root, "subsets");
    for (size_t i = 0; i < kube_count(subsets); i++) {
        const struct yaml *addresses = kube_list(k, subsets->items[i], "addresses");
        check_ports(k, service, kube_list(k, subsets->items[i], "ports"));
        for (size_t a = 0; a < kube_count(addresses); a++)
            add_address(k, service, kube_get(k, addresses->items[a], "ip"));
    }
}

static void read_slice(struct kube *k, const struct kube_service *service, const struct yaml *root)
{
    const struct yaml *endpoints = kube_list(k, root, "endpoints");
    if (str_equal(kube_text(k, root, "addressType"), "FQDN")) {
        kube_error(k, root,
                   "addressType FQDN is not supported; use a Service of type ExternalName");
        return;
    }
    check_ports(k, service, kube_list(k, root, "ports"));
    for (size_t i = 0; i < kube_count(endpoints); i++) {
        const struct yaml *addresses = kube_list(k, endpoints->items[i], "addresses");
        const bool ready = kube_bool(k, endpoints->items[i], "conditions.ready", true);
        kube_accept(k, endpoints->items[i], "conditions");
        for (size_t a = 0; ready && a < kube_count(addresses); a++)
            add_address(k, service, addresses->items[a]);
    }
}

void kube_read_endpoints(struct kube *k, const struct kube_services *services)
{
    cleanup_free bool *listed = mem_alloc(services->n, sizeof(*listed));
    KUBE_EACH (k, NULL, object) {
        const bool is_slice = str_equal(object->kind, "EndpointSlice");
        if (!is_slice && !str_equal(object->kind, "Endpoints"))
            continue;
        const char *name = is_slice
                               ? kube_annotation(kube_texts(k, object->root, "metadata.labels"),
                                                 "kubernetes.io/service-name")
                               : object->name;
        const struct kube_service *service = kube_service_find(services, object->namespace, name);
        if (!service)
            kube_warn(k, object->root, "is ignored: its Service is not in this input");
        if (!service || service->has_selector) { /* the cluster wrote it */
            kube_accept(k, object->root, "");
            continue;
        }
        listed[service - services->items] = true;
        (is_slice ? read_slice : read_subsets)(k, service, object->root);
    }
    for (size_t i = 0; i < services->n; i++) {
        const struct kube_service *service = &services->items[i];
        if (!listed[i] && !service->has_selector && service->type != KUBE_EXTERNAL_NAME)
            kube_warn(k, service->object->root,
                      "is ignored: it has no selector, and no Endpoints in this input");
    }
}
