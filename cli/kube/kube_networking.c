/* SPDX-License-Identifier: Apache-2.0 */
/* How pods are reached: Services, routes and network policies. */
#include "cli/kube/network/kube_sites.h"

void kube_read_services(struct kube *k)
{
    const struct kube_services services = kube_services_read(k);
    struct kube_sites sites = {.k = k, .services = &services};
    kube_publish_services(k, &services);
    kube_read_ingresses(&sites);
    kube_read_http_routes(&sites);
    kube_read_ingress_routes(&sites);
    kube_leave_middlewares(&sites);
    kube_sites_put(&sites);
    kube_name_services(k, &services);
    kube_read_endpoints(k, &services);
    kube_read_policies(k, &services);
}
