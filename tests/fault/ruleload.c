/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ruleload - connections to a published port, while the rules of this network namespace change.
 *
 *     ruleload NETNS backends|networks CHANGES
 *
 * This namespace must have the address 192.0.2.1, and reach 10.0.0.0/24 in the namespace NETNS.
 * It prints how many connections were made, and how many were refused.
 */
#include "base/base.h"
#include "base/err.h"
#include "runtime/net/firewall/ruleset.h"
#include "runtime/net/netlink.h"
#include "runtime/net/netplan.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <linux/netlink.h>
#include <pthread.h>
#include <sched.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

enum {
    PUBLISHED = 8080,
    TARGET = 80,
    BACKENDS = 4,
};

struct client {
    int listener;
    atomic_bool is_done;
    unsigned long made, refused;
};

static struct in_addr own_address(void)
{
    return (struct in_addr){htonl(192U << 24 | 2U << 8 | 1)};
}

static struct in6_addr in_pool(uint32_t number)
{
    return netip_from4((struct in_addr){htonl(10U << 24 | number)});
}

static int listen_in(const char *netns)
{
    const struct sockaddr_in any = {.sin_family = AF_INET, .sin_port = htons(TARGET)};
    const int own = open("/proc/self/ns/net", O_RDONLY | O_CLOEXEC);
    const int other = open(netns, O_RDONLY | O_CLOEXEC);
    check(setns(other, CLONE_NEWNET) == 0);
    const int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    check(setns(own, CLONE_NEWNET) == 0);
    check(bind(fd, (const struct sockaddr *)&any, sizeof(any)) == 0 && listen(fd, 1) == 0);
    close(own);
    close(other);
    return fd;
}

static void *connect_until_done(void *arg)
{
    struct client *client = arg;
    const struct sockaddr_in to = {AF_INET, htons(PUBLISHED), own_address(), {0}};
    const struct linger reset = {.l_onoff = 1};
    while (!client->is_done) {
        const int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
        check(fd >= 0 && setsockopt(fd, SOL_SOCKET, SO_LINGER, &reset, sizeof(reset)) == 0);
        if (connect(fd, (const struct sockaddr *)&to, sizeof(to)) == 0) {
            close(accept4(client->listener, NULL, NULL, SOCK_CLOEXEC));
            client->made++;
        } else {
            client->refused++;
        }
        close(fd);
    }
    return NULL;
}

/* Give the port between one and BACKENDS backends, which differ from those of the change before. */
static void change(struct netlink *nl, struct ruleset_memory *memory, uint32_t number,
                   bool with_networks)
{
    struct network_backend backends[BACKENDS];
    const struct network_publish publish = {IPPROTO_TCP, .port = PUBLISHED, .backends = backends,
                                            .backends_n = 1 + number * 3 % BACKENDS};
    const struct network_prefix networks[] = {{in_pool(0), NETIP_4_BITS + 24},
                                              {in_pool(256), NETIP_4_BITS + 24}};
    const struct network_state state = {.node_id = 1,
                                        .underlay = own_address(),
                                        .pool = {in_pool(0), NETIP_4_BITS + 10},
                                        .vxlan_port = 4789,
                                        .vxlan_id = 7401,
                                        .networks = networks,
                                        .networks_n = with_networks ? 1 + number % 2 : 1,
                                        .publishes = &publish,
                                        .publishes_n = 1};
    struct netplan plan;
    struct ruleset_result result;
    struct err err;
    for (uint32_t i = 0; i < BACKENDS; i++)
        backends[i] = (struct network_backend){in_pool(10 + (number + i) % 7), TARGET};
    check(netplan_init(&plan, &state, NULL, &err) == 0 && !plan.problem.code);
    check(ruleset_sync(nl, &plan, memory, &result, &err) == 0 && result.changed);
    netplan_release(&plan);
}

int main(int argc, char **argv)
{
    struct ruleset_memory memory = {0};
    struct netlink *nl;
    struct err err;
    pthread_t thread;
    if (argc != 4 || netlink_open(NETLINK_NETFILTER, &nl, &err) < 0)
        return 2;
    struct client client = {.listener = listen_in(argv[1])};
    const bool with_networks = str_equal(argv[2], "networks");
    change(nl, &memory, 0, with_networks);
    check(pthread_create(&thread, NULL, connect_until_done, &client) == 0);
    for (uint32_t n = 1; n <= strtoul(argv[3], NULL, 10); n++)
        change(nl, &memory, n, with_networks);
    client.is_done = true;
    pthread_join(thread, NULL);
    printf("%lu made, %lu refused\n", client.made, client.refused);
    ruleset_forget(&memory);
    netlink_close(nl);
    return 0;
}
