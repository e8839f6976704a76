/* SPDX-License-Identifier: Apache-2.0 */
/* Who is asked for names of the world: the servers of the asker's service, else the machine's. */
#include "node/network/dns/resolvers.h"

#include "base/cleanup.h"
#include "node/task/agent/agent_view.h"

#include <arpa/inet.h>
#include <net/if.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <uv.h>

#include <cmocka.h>

#define S(text) ((char *)(uintptr_t)(text))

static void assert_server(const struct sockaddr_storage *server, const char *address)
{
    char text[INET6_ADDRSTRLEN];
    const struct sockaddr_in *in = (const struct sockaddr_in *)server;
    assert_int_equal(uv_ip_name((const struct sockaddr *)server, text, sizeof(text)), 0);
    assert_string_equal(text, address);
    assert_int_equal(ntohs(in->sin_port), 53); /* where that of IPv6 is, too */
}

static void the_machine_says_who(void **state)
{
    (void)state;
    struct sockaddr_storage out[3];
    char text[] = "# nameserver 1.1.1.1\nnameserver 10.0.0.1\n  nameserver   10.0.0.2\n"
                  "nameserver 169.254.1.1\nnameserver x\nsearch x\nnameserver 10.0.0.3\n"
                  "nameserver 10.0.0.4\n";
    assert_int_equal(resolvers_of_text(text, out, 3), 3);
    assert_server(&out[0], "10.0.0.1");
    assert_server(&out[1], "10.0.0.2");
    assert_server(&out[2], "10.0.0.3");
}

static void they_may_have_ipv6(void **state)
{
    (void)state;
    struct sockaddr_storage out[3];
    char text[] = "nameserver 2001:db8::53\nnameserver fe80::1%lo\nnameserver 10.0.0.1\n";
    assert_int_equal(resolvers_of_text(text, out, 3), 3);
    assert_server(&out[0], "2001:db8::53");
    assert_server(&out[1], "fe80::1");
    assert_int_equal(((const struct sockaddr_in6 *)&out[1])->sin6_scope_id, if_nametoindex("lo"));
    assert_server(&out[2], "10.0.0.1");
}

static void a_service_says_who(void **state)
{
    (void)state;
    char *servers[] = {S("10.9.0.1"), S("169.254.1.1"), S("10.9.0.2")};
    struct task_address here[] = {{1, S("10.192.0.5"), NULL}, {2, S("10.192.16.5"), NULL}};
    struct task_address other[] = {{1, S("10.192.0.6"), NULL}};
    struct agent_view plain = {.task = {.addresses = other, .addresses_n = 1}};
    struct agent_view asking = {.next = &plain,
                                .task = {.addresses = here, .addresses_n = 2},
                                .spec = {.options = {.dns = servers, .dns_n = 3}}};
    struct sockaddr_storage out[3];
    struct in_addr asker;
    inet_pton(AF_INET, "10.192.16.5", &asker);
    assert_int_equal(resolvers_of_agents(&asking, asker, out, 3), 2); /* never ourselves */
    assert_server(&out[0], "10.9.0.1");
    assert_server(&out[1], "10.9.0.2");
    assert_int_equal(resolvers_of_agents(&asking, asker, out, 1), 1);
    inet_pton(AF_INET, "10.192.0.6", &asker);
    assert_int_equal(resolvers_of_agents(&asking, asker, out, 3), 0);
    inet_pton(AF_INET, "10.192.0.7", &asker);
    assert_int_equal(resolvers_of_agents(&asking, asker, out, 3), 0);
}

static void the_last_search_or_domain_line_counts(void **state)
{
    (void)state;
    struct search_list list;
    char both[] = "domain old.example\nsearch\thome.arpa. lan # note\r\n#search not.this\n";
    char domain[] = "search a b\ndomain lan";
    char root[] = "nameserver 127.0.0.53\nsearch .\n";
    resolvers_search_of_text(both, &list);
    assert_int_equal(list.n, 2);
    assert_string_equal(list.domains[0], "home.arpa");
    assert_string_equal(list.domains[1], "lan");
    resolvers_search_of_text(domain, &list);
    assert_int_equal(list.n, 1);
    resolvers_search_of_text(root, &list);
    assert_int_equal(list.n, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_machine_says_who),
        cmocka_unit_test(they_may_have_ipv6),
        cmocka_unit_test(a_service_says_who),
        cmocka_unit_test(the_last_search_or_domain_line_counts),
    };
    return cmocka_run_group_tests_name("resolvers", tests, NULL, NULL);
}
