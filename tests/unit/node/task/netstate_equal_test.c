/* SPDX-License-Identifier: Apache-2.0 */
/* A difference that netstate_equal() overlooks would reach the kernel only at the next routine
 * pass. */
#include "node/task/network/netstate.h"

#include "base/base.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

/* A state with one element in each list. */
struct sample {
    struct netstate net;
    struct network_prefix network, internal, node;
    struct network_endpoint endpoint;
    char id[2], netns[2], container[2], rule[2], *containers;
    struct network_peer peer;
    struct network_remote remote;
    struct network_publish publish, split;
    struct network_backend backend, split_backend;
    struct network_service service;
    struct network_service_port port;
    struct network_identity identity;
    struct in6_addr task, gateway;
    struct egress_service egress;
};

static void sample_init(struct sample *s)
{
    memset(s, 0, sizeof(*s));
    s->endpoint = (struct network_endpoint){
        .id = s->id, .netns = s->netns, .addresses_n = 1, .lans_n = 1, .interfaces_n = 1};
    s->publish = (struct network_publish){.backends = &s->backend, .backends_n = 1};
    s->split = (struct network_publish){.backends = &s->split_backend, .backends_n = 1};
    s->service = (struct network_service){.backends = &s->task,
                                          .backends_n = 1,
                                          .ports = &s->port,
                                          .ports_n = 1,
                                          .splits = &s->split,
                                          .splits_n = 1};
    s->containers = s->container;
    s->egress = (struct egress_service){
        .rules[EGRESS_OWN].text = s->rule, .containers = &s->containers, .containers_n = 1};
    s->net.egress = (struct egress_state){
        .services = &s->egress, .services_n = 1, .nodes = &s->node, .nodes_n = 1};
    s->net.state = (struct network_state){.networks = &s->network,
                                          .networks_n = 1,
                                          .endpoints = &s->endpoint,
                                          .endpoints_n = 1,
                                          .peers = &s->peer,
                                          .peers_n = 1,
                                          .remotes = &s->remote,
                                          .remotes_n = 1,
                                          .publishes = &s->publish,
                                          .publishes_n = 1,
                                          .services = &s->service,
                                          .services_n = 1,
                                          .identities = &s->identity,
                                          .identities_n = 1,
                                          .internals = &s->internal,
                                          .internals_n = 1,
                                          .egress = &s->net.egress,
                                          .gateways = &s->gateway,
                                          .gateways_n = 1};
}

/* clang-format off */
#define AT(member) {#member, offsetof(struct sample, member)}
#define STATE(member) AT(net.state.member)
static const struct {
    const char *name;
    size_t offset;
} fields[] = {
    STATE(node_id), STATE(underlay), STATE(pool.address), STATE(pool.length), STATE(vxlan_port),
    STATE(mesh_port), STATE(vxlan_id), STATE(has_old_nodes), STATE(has_router), STATE(networks_n),
    STATE(endpoints_n), STATE(peers_n), STATE(remotes_n), STATE(publishes_n), STATE(services_n),
    STATE(identities_n), STATE(internals_n), STATE(gateways_n),
    AT(network), AT(internal), AT(gateway), AT(id), AT(netns), AT(endpoint.mac),
    AT(endpoint.has_net_admin), AT(endpoint.addresses_n), AT(endpoint.addresses[0].address),
    AT(endpoint.addresses[0].network), AT(endpoint.addresses[0].interface), AT(endpoint.lans_n),
    AT(endpoint.lans[0].parent), AT(endpoint.lans[0].address), AT(endpoint.lans[0].prefix),
    AT(endpoint.lans[0].gateway), AT(endpoint.lans[0].mac), AT(endpoint.lans[0].name),
    AT(endpoint.interfaces_n), AT(endpoint.interfaces[0].name), AT(endpoint.interfaces[0].mac),
    AT(endpoint.interfaces[0].gateway),
    AT(peer.id), AT(peer.underlay), AT(peer.encrypted), AT(peer.sealed), AT(peer.twin),
    AT(peer.plain), AT(peer.mtu), AT(remote.address), AT(remote.peer),
    AT(publish.protocol), AT(publish.port), AT(publish.has6), AT(publish.address),
    AT(publish.backends_n), AT(backend.address), AT(backend.port),
    AT(service.address), AT(service.backends_n), AT(task), AT(service.ports_n), AT(port.protocol),
    AT(port.port), AT(port.target), AT(service.splits_n), AT(split.port), AT(split_backend.port),
    AT(identity.task), AT(identity.service),
    AT(net.egress.services_n), AT(net.egress.nodes_n), AT(net.egress.has_ingress), AT(node),
    AT(egress.id), AT(egress.rules[EGRESS_ADMIN].restricts), AT(rule), AT(egress.containers_n),
    AT(container),
};
/* clang-format on */

static void a_difference_in_any_field_is_noticed(void **state)
{
    (void)state;
    static struct sample a, b;
    sample_init(&a);
    for (size_t i = 0; i < ARRAY_SIZE(fields); i++) {
        sample_init(&b);
        assert_true(netstate_equal(&a.net, &b.net));
        ((unsigned char *)&b)[fields[i].offset] ^= 1;
        if (netstate_equal(&a.net, &b.net))
            fail_msg("%s is not compared", fields[i].name);
    }
    sample_init(&b);
    b.net.state.egress = NULL;
    assert_false(netstate_equal(&a.net, &b.net));
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_difference_in_any_field_is_noticed)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
