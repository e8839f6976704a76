/* SPDX-License-Identifier: Apache-2.0 */
/* Notifiers in the state. */
#include "tests/unit/store/world.h"

static int64_t add(struct world *w, enum notifier_kind kind)
{
    struct change_notifier_add change = {.notifier = {.name = "ops", .kind = kind}};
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
    return must(w, CHANGE_NOTIFIER_ADD, &change);
}

static void only_one_of_two_members_gets_to_send(void **state)
{
    struct change_notifier_mark mark = {.notifier_id = add(*state, NOTIFIER_MAIL),
                                        .delivery.stamp = 1};
    must(*state, CHANGE_NOTIFIER_MARK, &mark);
    mark.delivery.stamp = 2;
    refused(*state, CHANGE_NOTIFIER_MARK, &mark, ERR_CONFLICT, "another node updated it first");
}

static void the_digest_covers_notifiers(void **state)
{
    unsigned char digests[2][32];
    for (int i = 0; i < 2; i++) {
        world_setup(state);
        struct world *w = *state;
        add(w, i ? NOTIFIER_MAIL : NOTIFIER_NTFY);
        store_digest(w->store, digests[i]);
        world_teardown(state);
    }
    assert_memory_not_equal(digests[0], digests[1], sizeof(digests[0]));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(only_one_of_two_members_gets_to_send, world_setup,
                                        world_teardown),
        cmocka_unit_test(the_digest_covers_notifiers),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
