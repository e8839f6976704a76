/* SPDX-License-Identifier: Apache-2.0 */
/* Which earlier tasks a node forgets first. */
#include "node/task/history/history_budget.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define MIB INT64_C(1048576)

/* They are added in the order into which history_budget_fit() sorts them. */
static struct history_share shares[2 * HISTORY_TASKS_MAX];
static size_t n;

static void add(int64_t stack, int64_t service, int64_t slot, int64_t bytes)
{
    shares[n] = (struct history_share){.stack_id = stack,
                                       .service_id = service,
                                       .task_id = (int64_t)n,
                                       .slot = slot,
                                       .bytes = bytes};
    n++;
}

static int set_up(void **state)
{
    (void)state;
    n = 0;
    return 0;
}

static void test_a_large_log_displaces_only_its_own_service(void **state)
{
    (void)state;
    add(1, 1, 1, MIB);
    add(1, 2, 1, MIB);
    add(1, 2, 1, 64 * MIB);
    history_budget_fit(shares, n, 10 * MIB);
    assert_int_equal(shares[0].bytes, MIB);
    assert_int_equal(shares[1].bytes, 0);
    assert_int_equal(shares[2].bytes, 8 * MIB);
    history_budget_fit(shares, n, 0);
    assert_int_equal(shares[0].bytes + shares[2].bytes, 0);
}

static void test_many_services_displace_only_their_own_stack(void **state)
{
    size_t left = 0;
    (void)state;
    add(1, 1, 1, 2 * MIB);
    add(1, 1, 1, 2 * MIB);
    for (int i = 0; i < HISTORY_TASKS_MAX; i++)
        add(2, 2 + i, 1, MIB);
    history_budget_fit(shares, n, 900 * MIB);
    for (size_t i = 0; i < n; i++)
        left += shares[i].bytes > 0;
    assert_int_equal(left, HISTORY_TASKS_MAX);
    assert_int_equal(shares[0].bytes, 2 * MIB);
}

static void test_a_slot_keeps_its_newest_tasks(void **state)
{
    (void)state;
    add(1, 1, 2, 1);
    for (int i = 0; i <= HISTORY_SLOT_TASKS_MAX; i++)
        add(1, 1, 1, 1);
    history_budget_fit(shares, n, MIB);
    for (size_t i = 0; i < n; i++)
        assert_int_equal(shares[i].bytes, i != 1);
}

static void test_deleting_does_not_move_the_limit_of_a_disk(void **state)
{
    (void)state;
    assert_int_equal(history_budget_disk_limit(500 * MIB, 0), 50 * MIB);
    assert_int_equal(history_budget_disk_limit(50 * MIB, 450 * MIB), 50 * MIB);
    assert_int_equal(history_budget_disk_limit(MIB, 0), HISTORY_MIN_BYTES);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(test_a_large_log_displaces_only_its_own_service, set_up),
        cmocka_unit_test_setup(test_many_services_displace_only_their_own_stack, set_up),
        cmocka_unit_test_setup(test_a_slot_keeps_its_newest_tasks, set_up),
        cmocka_unit_test(test_deleting_does_not_move_the_limit_of_a_disk),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
