/* SPDX-License-Identifier: Apache-2.0 */
#include "world.h"

#include "store/node_labels.h"

static struct node node_of(const char *json)
{
    struct node node;
    struct err err;
    assert_int_equal(record_from_json(&node_type, json, strlen(json), &node, &err), 0);
    return node;
}

static void a_daemon_that_starts_again_keeps_assigned_labels(void **state)
{
    cleanup_of(node) struct node row =
        node_of("{\"assigned\": [{\"key\": \"disk\"}, {\"key\": \"zone\", \"value\": \"a\"}]}");
    cleanup_of(node) struct node self =
        node_of("{\"labels\": [{\"key\": \"zone\", \"value\": \"b\"}]}");
    (void)state;
    node_keep_assigned(&self, &row);
    assert_int_equal(self.labels_n, 2);
    assert_string_equal(self.labels[0].key, "disk");
    assert_string_equal(self.labels[1].value, "b");

    node_assign(&self, &(struct node){0});
    assert_int_equal(self.assigned_n, 0);
    assert_int_equal(self.labels_n, 1);
    assert_string_equal(self.labels[0].key, "zone");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_daemon_that_starts_again_keeps_assigned_labels),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
