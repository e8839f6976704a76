/* SPDX-License-Identifier: Apache-2.0 */
#include "store/network/dns_claim.h"

#include "base/base.h"
#include "store/network/cluster_network.h"
#include "store/spec/swarm_template.h"
#include "store/store.h"

#include <ctype.h>

char *dns_claim_new(const char *name, const char *network)
{
    name = str_or_empty(name);
    char *claim = str_printf("%s" DNS_CLAIM_SEPARATOR "%s", name, str_or_empty(network));
    for (size_t i = 0; name[i]; i++)
        claim[i] = (char)tolower((unsigned char)claim[i]);
    return claim;
}

static void report_claim(const char *name, const struct network *network,
                         const struct service *service, dns_claim_cb cb, void *arg)
{
    cleanup_free char *claim = dns_claim_new(name, network->name);
    cb(arg, claim, network->stack_id != service->stack_id || network->attachable);
}

void dns_claims_of_service(struct store *store, const struct service *service, dns_claim_cb cb,
                           void *arg)
{
    const struct spec *spec = &service->spec;
    const char *hostname = str_or_empty(spec->hostname);
    for (size_t i = 0; i < spec->networks_n; i++) {
        const struct attachment *in = &spec->networks[i];
        cleanup_free char *name = attachment_network(service->stack, in);
        cleanup_of(network) struct network network = {0};
        /* No tenant gets into the cluster network. */
        if (str_equal(name, CLUSTER_NETWORK) ||
            store_find(store, TABLE_NETWORK, name, &network) < 0)
            continue;
        report_claim(service->name, &network, service, cb, arg);
        for (size_t k = 0; k < in->aliases_n; k++)
            report_claim(in->aliases[k], &network, service, cb, arg);
        for (size_t k = 0; k < spec->names_n; k++)
            report_claim(spec->names[k].name, &network, service, cb, arg);
        if (*hostname && !strchr(hostname, '.') && !swarm_template_is(hostname))
            report_claim(hostname, &network, service, cb, arg);
    }
}
