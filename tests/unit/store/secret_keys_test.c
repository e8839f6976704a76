/* SPDX-License-Identifier: Apache-2.0 */
/* Secrets keep their keys on the way from level 8 to 9. */
#include "tests/unit/store/world.h"

static struct sealed sealed(int64_t generation, char *text)
{
    return (struct sealed){.generation = generation, .data = {(unsigned char *)text, strlen(text)}};
}

static int rotate(struct world *w, int64_t generation, struct content_key *keys, size_t n)
{
    struct change_key_set set = {
        .expected_revision = generation - 1,
        .keys = {.generation = generation, .check = HASH_A, .ca_key = sealed(generation, "ca")},
        .contents = keys,
        .contents_n = n};
    return submit(w, CHANGE_KEY_SET, &set).err.code;
}

static int64_t add_secret(struct world *w, const char *name, char *key)
{
    cleanup_free char *base = str_copy(name);
    struct change_content_add set = {.content = {.kind = CONTENT_SECRET,
                                                 .base = base,
                                                 .version = 1,
                                                 .data = BYTES("data"),
                                                 .key = sealed(1, key)}};
    return must(w, CHANGE_CONTENT_ADD, &set);
}

/* As a member sees them that starts from a snapshot. */
static void assert_keys(struct world *w, const struct content_key *keys, size_t keys_n)
{
    cleanup_buf struct buf snapshot = BUF_INIT;
    struct content *rows;
    struct err err;
    size_t n;
    store_snapshot(w->store, &snapshot);
    assert_int_equal(store_restore(w->twin, snapshot.data, snapshot.len, &err), 0);
    store_list(w->twin, TABLE_CONTENT, BY_NONE, 0, &rows, &n);
    assert_int_equal(n, keys_n);
    for (size_t i = 0; i < keys_n; i++) {
        cleanup_of(content) struct content row = {0};
        assert_int_equal(store_get(w->store, TABLE_CONTENT, keys[i].content_id, &row), 0);
        assert_true(record_equal(&sealed_type, &row.key, &keys[i].key));
        assert_true(record_equal(&content_type, &row, &rows[i]));
    }
    record_free_list(&content_type, rows, n);
}

static void keys_of_both_levels_are_replaced_all_or_none(void **state)
{
    struct world *w = *state;
    init_cluster(w);
    assert_int_equal(rotate(w, 1, NULL, 0), 0);
    struct content_key keys[2] = {{add_secret(w, "old", "first"), sealed(1, "first")}};
    assert_keys(w, keys, 1);
    must(w, CHANGE_LEVEL_RAISE, &(struct change_level_raise){.level = 9});
    keys[1] = (struct content_key){add_secret(w, "new", "second"), sealed(1, "second")};
    for (int64_t generation = 2; generation <= 3; generation++) {
        struct content_key next[] = {{keys[0].content_id, sealed(generation, "third")},
                                     {keys[1].content_id, sealed(generation, "fourth")}};
        assert_int_equal(rotate(w, generation, next, 1), ERR_CONFLICT);
        assert_int_equal(rotate(w, generation, next + 1, 1), ERR_CONFLICT);
        assert_keys(w, keys, 2);
        assert_int_equal(rotate(w, generation, next, 2), 0);
        assert_keys(w, next, 2);
        memcpy(keys, next, sizeof(keys));
    }
    must(w, CHANGE_CONTENT_REMOVE,
         &(struct change_content_remove){.kind = CONTENT_SECRET, .base = "new"});
    assert_keys(w, keys, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(keys_of_both_levels_are_replaced_all_or_none, world_setup,
                                        world_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
