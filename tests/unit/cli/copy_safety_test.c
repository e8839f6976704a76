/* SPDX-License-Identifier: Apache-2.0 */
/* Which machines may be restarted or wiped while they have copies of a replicated volume. */
#include "cli/machine/copy_safety.h"

#include "base/base.h"
#include "store/replication/replication_text.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static struct volume_info volumes[2];
static char *all_up[] = {"n3", "n2", "n1"};

/* The primary is on n1 and the second copy on n2; n3 has an ordinary volume. */
static struct volume_locate_reply cluster_with(const char *state)
{
    volumes[0] =
        (struct volume_info){.name = "db",
                             .node = "n1",
                             .copies = {.state = (char *)(uintptr_t)state, .second_node = "n2"}};
    volumes[1] = (struct volume_info){.name = "plain", .node = "n3"};
    return (struct volume_locate_reply){.volumes = volumes,
                                        .volumes_n = ARRAY_SIZE(volumes),
                                        .nodes = all_up,
                                        .nodes_n = ARRAY_SIZE(all_up)};
}

static bool may_wipe(const struct volume_locate_reply *list, const char *a, const char *b)
{
    struct err err;
    return copy_safety_check_wipe(list, (const char *[]){a, b}, b ? 2 : 1, &err) == 0;
}

static void one_of_two_current_copies_may_be_wiped(void **state)
{
    (void)state;
    struct volume_locate_reply list = cluster_with(COPIES_CURRENT);
    assert_true(may_wipe(&list, "n1", "n3"));
    assert_true(may_wipe(&list, "n2", NULL));
    assert_false(may_wipe(&list, "n1", "n2"));
}

static void the_primary_is_not_wiped_while_the_second_copy_catches_up(void **state)
{
    (void)state;
    struct volume_locate_reply list = cluster_with(COPIES_CATCHING_UP);
    assert_false(may_wipe(&list, "n1", NULL));
    assert_true(may_wipe(&list, "n2", NULL));
}

static void the_second_copy_is_not_wiped_while_the_primary_is_down(void **state)
{
    (void)state;
    struct volume_locate_reply list = cluster_with(COPIES_BEHIND);
    list.nodes_n = 2;
    assert_false(may_wipe(&list, "n2", NULL));
    assert_true(may_wipe(&list, "n3", NULL));
}

static void the_second_copy_is_not_wiped_while_the_primary_has_failed(void **state)
{
    (void)state;
    struct volume_locate_reply list = cluster_with(COPIES_BEHIND);
    assert_true(may_wipe(&list, "n2", NULL));
    volumes[0].copies.failed = true;
    assert_false(may_wipe(&list, "n2", NULL));
}

static void a_restart_waits_only_for_the_nodes_of_a_copy_that_catches_up(void **state)
{
    (void)state;
    struct volume_locate_reply list = cluster_with(COPIES_CURRENT);
    assert_null(copy_safety_find_busy(&list, "n2"));
    list = cluster_with(COPIES_CATCHING_UP);
    assert_non_null(copy_safety_find_busy(&list, "n1"));
    assert_non_null(copy_safety_find_busy(&list, "n2"));
    assert_null(copy_safety_find_busy(&list, "n3"));
}

static void only_the_restart_of_a_primary_could_cause_a_failover(void **state)
{
    (void)state;
    struct volume_locate_reply list = cluster_with(COPIES_CURRENT);
    assert_true(copy_safety_has_primary(&list, "n1"));
    assert_false(copy_safety_has_primary(&list, "n2"));
    assert_false(copy_safety_has_primary(&list, "n3"));
}

#define TEST(name) cmocka_unit_test(name)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(one_of_two_current_copies_may_be_wiped),
        TEST(the_primary_is_not_wiped_while_the_second_copy_catches_up),
        TEST(the_second_copy_is_not_wiped_while_the_primary_is_down),
        TEST(the_second_copy_is_not_wiped_while_the_primary_has_failed),
        TEST(a_restart_waits_only_for_the_nodes_of_a_copy_that_catches_up),
        TEST(only_the_restart_of_a_primary_could_cause_a_failover),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
