/* SPDX-License-Identifier: Apache-2.0 */
#include "world.h"

#include "store/apply/refound/refound.h"
#include "store/level.h"
#include "store/node/node_labels.h"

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
    node_labels_keep_assigned(&self, &row);
    assert_int_equal(self.labels_n, 2);
    assert_string_equal(self.labels[0].key, "disk");
    assert_string_equal(self.labels[1].value, "b");

    node_labels_assign(&self, &(struct node){0});
    assert_int_equal(self.assigned_n, 0);
    assert_int_equal(self.labels_n, 1);
    assert_string_equal(self.labels[0].key, "zone");
}

static void assert_labels(const struct node *node, const char *expected)
{
    cleanup_buf struct buf text = BUF_INIT;
    for (size_t i = 0; i < node->labels_n; i++)
        buf_printf(&text, "%s=%s ", node->labels[i].key, str_or_empty(node->labels[i].value));
    assert_string_equal(str_or_empty(text.data), expected);
}

static void assert_stored(struct store *store, const char *name, const char *expected)
{
    cleanup_of(node) struct node node = {0};
    assert_int_equal(store_find(store, TABLE_NODE, name, &node), 0);
    assert_labels(&node, expected);
}

static void a_refused_edit_changes_nothing(void **state)
{
    static const struct {
        struct pair label;
        const char *message;
    } cases[] = {
        {{"zone", "a"}, "the daemon of n sets it"},
        {{"a b", "c"}, "invalid label"},
        {{"", "c"}, "invalid label"},
        {{"wherry.drbd", "8.4"}, "reserved"},
        {{"a", "b\nc"}, "control character"},
        {{"ok", "2"}, "more than once"},
    };
    cleanup_of(node) struct node node =
        node_of("{\"name\": \"n\", \"labels\": [{\"key\": \"zone\", \"value\": \"b\"}]}");
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        const struct pair add[] = {{"ok", "1"}, cases[i].label};
        struct err err = {0};
        assert_true(node_labels_edit(&node, &(struct label_edit){.add = add, .add_n = 2}, &err) <
                    0);
        assert_non_null(strstr(err.msg, cases[i].message));
        assert_labels(&node, "zone=b ");
    }
}

static void set_label(struct world *w, int64_t id, char *key, char *value)
{
    must(w, CHANGE_NODE_UPDATE,
         &(struct change_node_update){
             .node_id = id, .add_labels = &(struct pair){key, value}, .add_labels_n = 1});
}

static void init_current(struct world *w)
{
    must(w, CHANGE_CLUSTER_INIT,
         &(struct change_cluster_init){.cluster = {.uuid = "0123456789abcdef0123456789abcdef",
                                                   .ca = "PEM",
                                                   .pool = "10.192.0.0/10",
                                                   .vxlan_id = 77,
                                                   .level = LEVEL_KNOWN},
                                       .node = {.name = "n1",
                                                .address = "10.0.0.1:7400",
                                                .level = LEVEL_KNOWN,
                                                .public_key = BYTES("key1")}});
}

/* Let a node called n2 join, in the place of one that is down. */
static int64_t join_second(struct world *w, struct bytes key)
{
    submit(w, CHANGE_TOKEN_ADD,
           &(struct change_token_add){.token = {.kind = TOKEN_JOIN, .hash = HASH_A}});
    return must(w, CHANGE_NODE_ADD,
                &(struct change_node_add){.token_hash = HASH_A,
                                          .replace = true,
                                          .node = {.name = "n2",
                                                   .address = "10.0.0.2:7400",
                                                   .level = LEVEL_KNOWN,
                                                   .public_key = key}});
}

static void edits_leave_other_labels_alone(void **state)
{
    struct world *w = *state;
    init_current(w);
    set_label(w, 1, "site", "home");
    set_label(w, 1, "disk", "ssd");
    set_label(w, 1, "site", "cloud");
    assert_stored(w->store, "n1", "disk=ssd site=cloud ");
    must(w, CHANGE_NODE_UPDATE,
         &(struct change_node_update){
             .node_id = 1, .remove_labels = (char *[]){"disk", "none"}, .remove_labels_n = 2});
    assert_stored(w->store, "n1", "site=cloud ");
}

static void a_replacement_gets_the_labels_but_a_new_node_does_not(void **state)
{
    struct world *w = *state;
    init_current(w);
    int64_t id = join_second(w, BYTES("key2"));
    set_label(w, id, "site", "home");
    must(w, CHANGE_NODE_STATUS, &(struct change_node_status){.node_id = id, .status = NODE_DOWN});
    id = join_second(w, BYTES("key3"));
    assert_stored(w->store, "n2", "site=home ");
    must(w, CHANGE_NODE_STATUS, &(struct change_node_status){.node_id = id, .status = NODE_DOWN});
    must(w, CHANGE_NODE_REMOVE, &(struct change_node_remove){.node_id = id});
    id = join_second(w, BYTES("key5"));
    assert_stored(w->store, "n2", "site=home ");
    must(w, CHANGE_NODE_REMOVE, &(struct change_node_remove){.node_id = id, .force = true});
    join_second(w, BYTES("key4"));
    assert_stored(w->store, "n2", "");
}

static void labels_come_back_after_a_restore(void **state)
{
    struct world *w = *state;
    const struct refound refound = {.cluster = {.uuid = "ffffffffffffffffffffffffffffffff",
                                                .ca = "NEW PEM",
                                                .vxlan_id = 99,
                                                .level = LEVEL_KNOWN},
                                    .founder = {.name = "n1",
                                                .address = "10.9.9.9:7400",
                                                .level = LEVEL_KNOWN,
                                                .public_key = BYTES("a new key")},
                                    .now_ms = 1800000000000};
    struct err err;
    init_current(w);
    set_label(w, 1, "site", "cloud");
    set_label(w, join_second(w, BYTES("key2")), "site", "home");
    cleanup_buf struct buf image = BUF_INIT;
    struct store *store = store_new();
    store_snapshot(w->store, &image);
    assert_int_equal(store_restore(store, image.data, image.len, &err), 0);
    /* The second time, n2 has not joined since the first. */
    for (int i = 0; i < 2; i++) {
        struct refound_result result;
        assert_int_equal(store_refound(store, &refound, &result, &err), 0);
        refound_result_release(&result);
        assert_stored(store, "n1", "site=cloud ");
    }
    cleanup_of(cluster) struct cluster cluster = {0};
    assert_int_equal(store_get(store, TABLE_CLUSTER, 1, &cluster), 0);
    assert_int_equal(cluster.saved_labels_n, 1);
    assert_string_equal(cluster.saved_labels[0].node, "n2");
    assert_string_equal(cluster.saved_labels[0].labels[0].value, "home");
    store_free(store);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_daemon_that_starts_again_keeps_assigned_labels),
        cmocka_unit_test(a_refused_edit_changes_nothing),
        cmocka_unit_test_setup_teardown(edits_leave_other_labels_alone, world_setup,
                                        world_teardown),
        cmocka_unit_test_setup_teardown(a_replacement_gets_the_labels_but_a_new_node_does_not,
                                        world_setup, world_teardown),
        cmocka_unit_test_setup_teardown(labels_come_back_after_a_restore, world_setup,
                                        world_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
