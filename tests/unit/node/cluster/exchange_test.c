/* SPDX-License-Identifier: Apache-2.0 */
/* Which nodes a call goes to. */
#include "node/cluster/peers/exchange.h"

#include "store/model.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static const struct node up = {.id = 1, .status = NODE_UP};
static const struct node down = {.id = 2, .status = NODE_DOWN};
static const struct node witness = {.id = 3, .status = NODE_UP, .witness = true};

static void a_call_to_all_leaves_out_witnesses_and_nodes_that_are_down(void **state)
{
    (void)state;
    assert_true(exchange_is_for(&up, 0, true));
    assert_false(exchange_is_for(&down, 0, true));
    assert_false(exchange_is_for(&witness, 0, true));
}

static void a_stale_state_does_not_rule_out_a_node(void **state)
{
    (void)state;
    assert_true(exchange_is_for(&down, 0, false));
}

static void a_call_to_one_node_goes_there_even_if_it_is_down(void **state)
{
    (void)state;
    assert_true(exchange_is_for(&down, down.id, true));
    assert_false(exchange_is_for(&up, down.id, true));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_call_to_all_leaves_out_witnesses_and_nodes_that_are_down),
        cmocka_unit_test(a_stale_state_does_not_rule_out_a_node),
        cmocka_unit_test(a_call_to_one_node_goes_there_even_if_it_is_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
