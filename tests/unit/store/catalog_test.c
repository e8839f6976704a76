/* SPDX-License-Identifier: Apache-2.0 */
/* The catalog of pushed images. */
#include "tests/unit/store/world.h"

static void found(struct world *w)
{
    struct change_cluster_init init = {.cluster = {.uuid = "0123456789abcdef0123456789abcdef",
                                                   .ca = "PEM",
                                                   .pool = "10.192.0.0/10",
                                                   .vxlan_id = 77,
                                                   .level = LEVEL_KNOWN},
                                       .node = {.name = "n1",
                                                .address = "10.0.0.1:7400",
                                                .level = LEVEL_KNOWN,
                                                .public_key = BYTES("key1")}};
    must(w, CHANGE_CLUSTER_INIT, &init);
}

/* The count that found no copy may be older than a new push of the same image. */
static void a_late_removal_spares_what_was_pushed_again(void **state)
{
    struct world *w = *state;
    struct change_pushed_add shop = {{.name = "r/shop@sha256:1", .digest = "sha256:1"}, "r/shop:1"};
    struct change_pushed_add other = {{.name = "r/shop2@sha256:1", .digest = "sha256:1"},
                                      "r/shop2:1"};
    found(w);
    must(w, CHANGE_PUSHED_ADD, &shop);
    must(w, CHANGE_PUSHED_ADD, &other);
    struct change_pushed_remove removal = {&shop.manifest.name, 1, store_index(w->store)};
    must(w, CHANGE_PUSHED_ADD, &shop);
    must(w, CHANGE_PUSHED_REMOVE, &removal);
    assert_int_equal(store_count(w->store, TABLE_PUSHED), 4);
    removal.seen_index = store_index(w->store);
    must(w, CHANGE_PUSHED_REMOVE, &removal);
    assert_int_equal(store_count(w->store, TABLE_PUSHED), 2);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_late_removal_spares_what_was_pushed_again, world_setup,
                                        world_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
