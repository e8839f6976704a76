/* SPDX-License-Identifier: Apache-2.0 */
#include "store/network/outside_use.h"

#include "base/base.h"
#include "world.h"

static void report_one(struct world *w, enum use_kind kind, const char *range)
{
    struct outside_use use = {.kind = kind, .range = (char *)(uintptr_t)range};
    must(w, CHANGE_POOL_REPORT, &(struct change_pool_report){1, &use, 1});
}

static void expect_subnet(struct world *w, char *name, const char *subnet)
{
    cleanup_of(network) struct network row = {0};
    must(w, CHANGE_NETWORK_CREATE, &(struct change_network_create){.network.name = name});
    assert_int_equal(store_find(w->store, TABLE_NETWORK, name, &row), 0);
    assert_string_equal(row.prefix, subnet);
}

static void networks_avoid_a_route_until_it_is_gone(void **state)
{
    struct world *w = *state;
    struct change_cluster_init init = {
        .cluster = {.uuid = "0123456789abcdef0123456789abcdef",
                    .pool = "10.64.0.0/18",
                    .vxlan_id = 1,
                    .level = OUTSIDE_USE_LEVEL},
        .node = {.name = "n1", .address = "10.0.0.1:7400", .public_key = BYTES("key1")}};
    must(w, CHANGE_CLUSTER_INIT, &init);
    report_one(w, USE_ROUTE, "10.64.17.0/24");
    expect_subnet(w, "a", "10.64.32.0/20");
    expect_subnet(w, "b", "10.64.48.0/20");
    refused(w, CHANGE_NETWORK_CREATE, &(struct change_network_create){.network.name = "c"},
            ERR_NOSPACE,
            "1 of 3 are in use outside the cluster, such as 10.64.16.0/20 (route of node n1)");
    must(w, CHANGE_NETWORK_REMOVE, &(struct change_network_remove){.name = "a"});
    expect_subnet(w, "c", "10.64.32.0/20");
    report_one(w, USE_ROUTE, "10.0.0.0/8");
    expect_subnet(w, "d", "10.64.16.0/20");
}

static bool merge_one(struct cluster *cluster, const char *node, enum use_kind kind,
                      const char *range)
{
    return outside_uses_merge(
        cluster, node, &(struct outside_use){.kind = kind, .range = (char *)(uintptr_t)range}, 1);
}

static void strangers_neither_fill_the_pool_nor_displace_the_admin(void **state)
{
    (void)state;
    cleanup_of(cluster) struct cluster cluster = {.pool = str_copy("10.64.0.0/16")};
    size_t n, avoided_n = 0;
    assert_true(merge_one(&cluster, "n1", USE_CALLER, "10.64.240.5/32"));
    for (int i = 0; i < 256; i++) {
        cleanup_free char *range = str_printf("10.64.%d.9/32", 255 - i);
        merge_one(&cluster, "n1", i % 2 ? USE_PEER : USE_SSH_CLIENT, range);
    }
    merge_one(&cluster, "n1", USE_SSH_CLIENT, "10.64.128.0/17");
    cleanup_free bool *avoided = outside_uses_blocks(&cluster, &n);
    for (size_t i = 1; i < n; i++)
        avoided_n += avoided[i];
    assert_int_equal(avoided_n, 4);
    assert_true(avoided[15]);
}

static void reports_of_overlapping_ranges_settle(void **state)
{
    (void)state;
    cleanup_of(cluster) struct cluster cluster = {.pool = str_copy("10.192.0.0/10")};
    for (int round = 0; round < 4; round++) {
        bool changed = merge_one(&cluster, "n1", USE_LAN, "10.200.1.0/24");
        changed |= merge_one(&cluster, "n2", USE_ROUTE, "10.200.0.0/16");
        changed |= merge_one(&cluster, "n3", USE_ROUTE, "10.200.0.0/16");
        assert_true(round < 2 || !changed);
    }
    assert_true(outside_uses_merge(&cluster, "n2", NULL, 0));
    assert_true(merge_one(&cluster, "n3", USE_ROUTE, "10.200.0.0/16"));
}

static void the_list_is_bounded_and_ignores_nonsense(void **state)
{
    (void)state;
    cleanup_of(cluster) struct cluster cluster = {.pool = str_copy("10.192.0.0/10")};
    char *bad[] = {NULL, "x", "10.255.255.255/11", "0.0.0.0/0", "fd00::/120", "10.1.0.0/24"};
    struct outside_use *uses = NULL;
    size_t uses_n = 0;
    for (size_t i = 0; i < ARRAY_SIZE(bad); i++)
        assert_false(merge_one(&cluster, "n1", USE_LAN, bad[i]));
    for (int i = 0; i < 1024; i++)
        LIST_ADD(uses) = (struct outside_use){
            .kind = USE_ROUTE, .range = str_printf("10.%d.%d.0/24", 192 + i / 16, i % 16 * 16)};
    assert_true(outside_uses_merge(&cluster, "n1", uses, uses_n));
    assert_false(outside_uses_merge(&cluster, "n1", uses, uses_n));
    assert_int_equal(cluster.outside_n, OUTSIDE_RANGES_MAX);
    record_free_list(&outside_use_type, uses, uses_n);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(networks_avoid_a_route_until_it_is_gone, world_setup,
                                        world_teardown),
        cmocka_unit_test(strangers_neither_fill_the_pool_nor_displace_the_admin),
        cmocka_unit_test(reports_of_overlapping_ranges_settle),
        cmocka_unit_test(the_list_is_bounded_and_ignores_nonsense),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
