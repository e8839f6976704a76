/* SPDX-License-Identifier: Apache-2.0 */
#include "node/network/dns/kubernetes_names.h"

#include "base/base.h"
#include "runtime/net/network.h"

#include <arpa/inet.h>

#define SERVICE_DOMAIN ".svc.cluster.local"
#define POD_DOMAIN     ".pod.cluster.local"

bool kubernetes_is_pod(const struct service_extras *extras)
{
    return extras->domains_n > 0 && str_ends(extras->domains[0], SERVICE_DOMAIN);
}

static bool task_is_pod(const struct names *names, const struct named_task *task)
{
    return task->service != SIZE_MAX && kubernetes_is_pod(&names->services[task->service].extras);
}

const struct named_task *kubernetes_pod_at(const struct names *names,
                                           const struct named_task *asker, const char *label,
                                           size_t len, struct in_addr *ret_address)
{
    char text[INET_ADDRSTRLEN] = "";
    struct in_addr address;
    for (size_t i = 0; i < len && len < sizeof(text); i++)
        text[i] = (char)(label[i] == '-' ? '.' : label[i]);
    if (inet_pton(AF_INET, text, &address) != 1)
        return NULL;
    const struct in6_addr mapped = netip_from4(address);
    const struct named_owner *owner = names_owner(names, &mapped);
    if (!owner || owner->task == SIZE_MAX || !task_is_pod(names, &names->tasks[owner->task]) ||
        !names_shared_address(asker, &(struct named_address){.network_id = owner->network_id}, 1))
        return NULL;
    *ret_address = address;
    return &names->tasks[owner->task];
}

/* A pod with hostNetwork asks as its node, and has no domains. */
static bool knows_them(const struct names *names, const struct named_task *asker)
{
    bool any = false;
    for (size_t i = 0; !asker && !any && i < names->services_n; i++)
        any = kubernetes_is_pod(&names->services[i].extras);
    return asker ? task_is_pod(names, asker) : any;
}

bool kubernetes_names_find(const struct names *names, const struct named_task *asker,
                           const char *name, struct name_item *ret_item)
{
    struct in_addr address;
    if (str_equal(name, "kube-dns.kube-system" SERVICE_DOMAIN)) {
        check(inet_pton(AF_INET, NETWORK_GATEWAY, &address) == 1);
    } else if (str_ends(name, POD_DOMAIN)) {
        const size_t len = strcspn(name, ".");
        const struct named_task *pod = kubernetes_pod_at(names, asker, name, len, &address);
        if (!pod)
            return false;
        const char *domain = names->services[pod->service].extras.domains[0];
        cleanup_free char *own =
            str_printf(".%.*s" POD_DOMAIN, (int)(strlen(domain) - strlen(SERVICE_DOMAIN)), domain);
        if (!str_equal(name + len, own))
            return false;
    } else {
        return false;
    }
    *ret_item = (struct name_item){.address = address};
    str_fill(ret_item->target, sizeof(ret_item->target), name);
    return knows_them(names, asker);
}
