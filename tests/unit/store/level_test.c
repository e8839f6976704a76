/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Members of different releases: what may be proposed, who may join, what an older one reads.
 */
#include "world.h"

#include "base/err.h"
#include "base/fs/file.h"
#include "store/apply/refound/refound.h"
#include "store/level.h"

#include <stdio.h>

enum {
    LEVEL_NEXT = LEVEL_FIRST + 1,
};

static void raise_to(struct world *w, int64_t level)
{
    struct change_level_raise raise = {.level = level};
    must(w, CHANGE_LEVEL_RAISE, &raise);
}

static void a_level_rises_and_never_falls(void **state)
{
    struct world *w = *state;
    assert_int_equal(store_level(w->store), LEVEL_KNOWN); /* no cluster yet */
    init_cluster(w);
    assert_int_equal(store_level(w->store), LEVEL_FIRST);
    raise_to(w, LEVEL_NEXT);
    assert_int_equal(store_level(w->store), LEVEL_NEXT);
    struct change_level_raise again = {.level = LEVEL_NEXT};
    refused(w, CHANGE_LEVEL_RAISE, &again, ERR_EXISTS, "already at feature level 9");
    again.level = LEVEL_FIRST;
    refused(w, CHANGE_LEVEL_RAISE, &again, ERR_EXISTS, "already at feature level 9");
}

static void a_machine_that_is_too_old_may_not_join(void **state)
{
    struct world *w = *state;
    init_cluster(w);
    add_node(w, "n2");
    raise_to(w, LEVEL_NEXT);
    struct change_node_add add = {.node = {.name = "n3",
                                           .address = "10.0.0.3:7400",
                                           .version = "0.8.0",
                                           .level = LEVEL_FIRST,
                                           .public_key = BYTES("key3")},
                                  .token_hash = HASH_A};
    refused(w, CHANGE_NODE_ADD, &add, ERR_UNSUPPORTED, "wherry 0.8.0 on this node is too old");
    add.node.level = LEVEL_NEXT;
    assert_int_equal(must(w, CHANGE_NODE_ADD, &add), 3);
}

/* --- what has which level --------------------------------------------------------------------- */

enum fruit {
    FRUIT_APPLE,
    FRUIT_PEAR,
};
static const char *const fruit_names[] = {"apple", "pear", NULL};
struct leaf {
    int64_t old;
    int64_t newer;
    enum fruit fruit;
};
static const struct field leaf_fields[] = {
    FIELD_INT(struct leaf, old),
    FIELD_INT(struct leaf, newer, .since = LEVEL_NEXT),
    FIELD_ENUM(struct leaf, fruit, fruit_names, .newer = FRUIT_PEAR, .newer_since = LEVEL_NEXT),
};
static const struct record_type leaf_type = RECORD_TYPE("leaf", struct leaf, leaf_fields);
struct tree {
    struct leaf leaf;
    struct leaf *leaves;
    size_t leaves_n;
};
static const struct field tree_fields[] = {
    FIELD_RECORD(struct tree, leaf, leaf_type),
    FIELD_LIST(struct tree, leaves, leaf_type),
};
static const struct record_type tree_type = RECORD_TYPE("tree", struct tree, tree_fields);

static void fields_have_a_level(void **state)
{
    (void)state;
    struct leaf leaves[] = {{.old = 1}, {.old = 2}};
    struct tree tree = {.leaf = {.old = 3}, .leaves = leaves, .leaves_n = 2};
    int64_t *const newer[] = {&tree.leaf.newer, &leaves[1].newer};
    enum fruit *const fruits[] = {&tree.leaf.fruit, &leaves[0].fruit};
    assert_int_equal(record_level(&tree_type, &tree), LEVEL_FIRST);
    for (size_t i = 0; i < 2; i++) {
        *newer[i] = 7;
        assert_int_equal(record_level(&tree_type, &tree), LEVEL_NEXT);
        record_lower(&tree_type, &tree, LEVEL_NEXT);
        assert_int_equal(*newer[i], 7);
        record_lower(&tree_type, &tree, LEVEL_FIRST);
        assert_int_equal(*newer[i], 0);
        *fruits[i] = FRUIT_PEAR;
        assert_int_equal(record_level(&tree_type, &tree), LEVEL_NEXT);
        record_lower(&tree_type, &tree, LEVEL_FIRST);
        assert_int_equal(*fruits[i], FRUIT_APPLE);
        assert_int_equal(record_level(&tree_type, &tree), LEVEL_FIRST);
    }
    assert_int_equal(tree.leaf.old + leaves[0].old + leaves[1].old, 6);
}

static void kinds_have_a_level(void **state)
{
    (void)state;
    struct change_ingress_set set = {0};
    struct change change = {.kind = CHANGE_INGRESS_SET, .body = &set};
    assert_int_equal(change_level(&change), LEVEL_NEXT);
    struct change_dns_remove removal = {.name = "a.lan"};
    change = (struct change){.kind = CHANGE_DNS_REMOVE, .body = &removal};
    assert_int_equal(change_level(&change), LEVEL_FIRST);
    assert_int_equal(change_kind_level(93), 9); /* the highest number of release 0.9.0 */
    assert_int_equal(change_kind_level(94), 10);
    assert_int_equal(change_kind_level(165), 10); /* the highest number of release 0.10.0 */
    assert_int_equal(change_kind_level(166), 11);
    assert_int_equal(change_kind_level(194), 11); /* the highest number of release 0.11.0 */
    assert_int_equal(change_kind_level(195), 12);
}

/* --- what stops a member ---------------------------------------------------------------------- */

static int apply(struct world *w, const struct buf *batch, struct err *err)
{
    struct change_result *results;
    size_t n;
    int rv = store_apply(w->store, w->index + 1, batch->data, batch->len, &results, &n, err);
    if (rv == 0)
        fail_msg("it was applied");
    assert_int_equal(store_index(w->store), w->index);
    return rv;
}

/* Nothing in it is new but the level it was proposed at. */
static void a_batch_above_its_level_stops_a_member(void **state)
{
    struct world *w = *state;
    cleanup_buf struct buf batch = BUF_INIT;
    struct err err;
    init_cluster(w);
    batch_encode(w->now_ms, NULL, 0, &batch);
    batch_set_level(&batch, LEVEL_NEXT);
    assert_int_equal(batch_level(batch.data, batch.len), LEVEL_NEXT);
    batch.data[4] = (char)(LEVEL_KNOWN + 1);
    assert_int_equal(apply(w, &batch, &err), ERR_UNSUPPORTED);
    assert_non_null(strstr(err.msg, "version 13 is not supported"));
    assert_non_null(strstr(err.msg, "upgrade this node"));
}

static void a_log_of_before_the_first_release_stops_a_member(void **state)
{
    struct world *w = *state;
    struct change_cluster_init init = {.cluster = {.level = LEVEL_FIRST - 1}};
    struct change change = {.kind = CHANGE_CLUSTER_INIT, .body = &init};
    cleanup_buf struct buf encoded = BUF_INIT;
    cleanup_buf struct buf batch = BUF_INIT;
    struct err err;
    change_encode(&change, &encoded);
    batch_encode(w->now_ms, &encoded, 1, &batch);
    assert_int_equal(apply(w, &batch, &err), ERR_UNSUPPORTED);
    assert_non_null(strstr(err.msg, "feature level 7, which predates the first release"));
}

static void refuses(struct store *from, const char *why)
{
    cleanup_buf struct buf image = BUF_INIT;
    struct store *to = store_new();
    struct err err;
    store_snapshot(from, &image);
    assert_int_equal(store_restore_trusted(to, image.data, image.len, &err), ERR_UNSUPPORTED);
    assert_int_equal(store_restore(to, image.data, image.len, &err), ERR_UNSUPPORTED);
    assert_non_null(strstr(err.msg, why));
    assert_int_equal(store_count(to, TABLE_CLUSTER), 0);
    store_free(to);
}

static void a_snapshot_of_an_unknown_level_stops_a_member(void **state)
{
    struct world *w = *state;
    cleanup_buf struct buf image = BUF_INIT;
    struct store *old = store_new();
    struct err err;
    /* Founding a cluster again is the one way to a level that apply refuses. */
    struct refound refound = {.cluster = {.uuid = "ffffffffffffffffffffffffffffffff",
                                          .ca = "PEM",
                                          .vxlan_id = 99,
                                          .level = LEVEL_FIRST - 1},
                              .founder = {.name = "n1", .address = "a", .public_key = BYTES("k")},
                              .now_ms = w->now_ms};
    struct refound_result result;
    init_cluster(w);
    store_snapshot(w->store, &image);
    assert_int_equal(store_restore(old, image.data, image.len, &err), 0);
    assert_int_equal(store_refound(old, &refound, &result, &err), 0);
    refound_result_release(&result);
    refuses(old, "feature level 7, which predates the first release");
    store_free(old);
    raise_to(w, LEVEL_KNOWN + 1);
    refuses(w->store, "level 13, but this version of wherry supports 12; upgrade this node");
}

/* A table that the others do not have must not be in what they read. */
static void older_members_read_the_snapshot(void **state)
{
    static const char table[] = "CREATE TABLE certificate";
    struct world *w = *state;
    struct err err;
    init_cluster(w);
    for (int level = LEVEL_FIRST; level <= LEVEL_KNOWN; level++) {
        cleanup_buf struct buf image = BUF_INIT;
        struct store *copy = store_new();
        if (level > LEVEL_FIRST)
            raise_to(w, level);
        store_snapshot(w->store, &image);
        bool there = memmem(image.data, image.len, table, sizeof(table) - 1) != NULL;
        assert_int_equal(there, level >= LEVEL_NEXT);
        /* We read both. */
        assert_int_equal(store_restore(copy, image.data, image.len, &err), 0);
        assert_int_equal(store_level(copy), level);
        assert_same_digest(copy, w->store);
        store_free(copy);
    }
}

static void a_recovered_cluster_cuts_off_the_others(void **state)
{
    struct world *w = *state;
    init_three(w);
    struct change_recovered change = {.epoch = 1, .node_id = 9};
    refused(w, CHANGE_RECOVERED, &change, ERR_NOTFOUND, "node 9");
    change.node_id = 2;
    must(w, CHANGE_RECOVERED, &change);
    for (int64_t id = 1; id <= 3; id++) {
        struct node node;
        assert_int_equal(store_get(w->store, TABLE_NODE, id, &node), 0);
        assert_int_equal(node.cut_off, id != 2);
        assert_int_equal(node.status, id != 2 ? NODE_DOWN : NODE_UP);
        record_release(&node_type, &node);
    }
    refused(w, CHANGE_RECOVERED, &change, ERR_EXISTS, "already in epoch 1");
}

/* --- the fields of each release --------------------------------------------------------------- */

enum {
    TYPES_MAX = 256,
};

struct walk {
    const struct record_type *seen[TYPES_MAX];
    size_t seen_n;
    const char *known; /* "\ntype: field field…\n" of the release */
    int level;         /* of the release */
    int wrong;
};

static bool is_known(const struct walk *w, const struct record_type *type, const struct field *f)
{
    cleanup_free char *start = str_printf("\n%s: ", type->name);
    const char *line = strstr(w->known, start);
    if (!line)
        return false;
    cleanup_free char *fields = str_printf(" %.*s ", (int)strcspn(line + 1, "\n"), line + 1);
    cleanup_free char *word = str_printf(" %s ", f->name);
    return strstr(fields, word) != NULL;
}

/* Whoever adds a field to the state must say since when it is there: members of an earlier release
 * stop at what they do not know. */
static void walk(struct walk *w, const struct record_type *type)
{
    for (size_t i = 0; i < w->seen_n; i++)
        if (w->seen[i] == type)
            return;
    assert_true(w->seen_n < TYPES_MAX);
    w->seen[w->seen_n++] = type;
    for (size_t i = 0; i < type->fields_n; i++) {
        const struct field *f = &type->fields[i];
        bool released = is_known(w, type, f);
        if (released != (f->since <= w->level)) {
            fprintf(stderr, "%s.%s: .since must %s %d (store/level.h)\n", type->name, f->name,
                    released ? "not be above" : "be above", w->level);
            w->wrong++;
        }
        if (f->type && released) /* a new field's level covers all that is in it */
            walk(w, f->type);
    }
}

/* @path lists the fields of the release that has @level; its tables end with @last. */
static void check_fields(const char *path, int level, enum table last)
{
    cleanup_buf struct buf known = BUF_INIT;
    struct err err;
    buf_putc(&known, '\n');
    if (file_read(path, 1 << 20, &known, &err) < 0)
        fail_msg("%s", err.msg);
    struct walk w = {.known = known.data, .level = level};
#define X(kind, number, body)                                                                      \
    if (change_kind_level(number) <= level)                                                        \
        walk(&w, &change_##body##_type);
    CHANGE_KINDS(X)
#undef X
    for (int table = 0; table <= (int)last; table++)
        walk(&w, store_table_type((enum table)table));
    assert_int_equal(w.wrong, 0);
}

static void every_new_field_says_its_level(void **state)
{
    (void)state;
    check_fields("tests/fixtures/fields", LEVEL_FIRST, TABLE_DNS_RECORD);
    check_fields("tests/fixtures/fields-0.9.0", 9, TABLE_PUSHED);
    check_fields("tests/fixtures/fields-0.10.0", 10, TABLE_GIT_STACK);
    check_fields("tests/fixtures/fields-0.11.0", 11, TABLE_KEPT_NAME);
}

int main(void)
{
#define TEST(fn) cmocka_unit_test_setup_teardown(fn, world_setup, world_teardown)
    const struct CMUnitTest tests[] = {
        TEST(a_level_rises_and_never_falls),
        TEST(a_machine_that_is_too_old_may_not_join),
        cmocka_unit_test(fields_have_a_level),
        cmocka_unit_test(kinds_have_a_level),
        TEST(a_batch_above_its_level_stops_a_member),
        TEST(a_log_of_before_the_first_release_stops_a_member),
        TEST(a_snapshot_of_an_unknown_level_stops_a_member),
        TEST(older_members_read_the_snapshot),
        TEST(a_recovered_cluster_cuts_off_the_others),
        cmocka_unit_test(every_new_field_says_its_level),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
