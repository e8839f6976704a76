/* SPDX-License-Identifier: Apache-2.0 */
#include "world.h"

#include "store/node/node_limit.h"

static void a_full_cluster_admits_only_a_node_that_it_has(void **state)
{
    struct world *w = *state;
    struct err err;
    init_cluster(w);
    for (int i = 2; i <= CLUSTER_NODES_MAX; i++) {
        cleanup_free char *name = str_printf("n%d", i);
        cleanup_free char *address = str_printf("10.1.%d.%d:7400", i / 100, i % 100 + 1);
        assert_int_equal(node_limit_check(w->store, name, &err), 0);
        must(
            w, CHANGE_NODE_ADD,
            &(struct change_node_add){.node = {.name = name,
                                               .address = address,
                                               .level = LEVEL_FIRST,
                                               .public_key = {(unsigned char *)name, strlen(name)}},
                                      .token_hash = HASH_A});
    }
    assert_int_equal(node_limit_check(w->store, "another", &err), ERR_NOSPACE);
    assert_int_equal(node_limit_check(w->store, "n7", &err), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_full_cluster_admits_only_a_node_that_it_has, world_setup,
                                        world_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
