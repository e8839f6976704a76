/* SPDX-License-Identifier: Apache-2.0 */
/* What a member checks before it proposes a config or a secret. */
#include "tests/unit/store/world.h"

#include "node/common/daemon.h"
#include "node/security/trust/contents.h"

#include "base/base.h"

static void all_together_have_a_limit(void **state)
{
    struct world *w = *state;
    struct daemon d = {.store = w->store};
    struct change_content_add add;
    struct err err;
    bool same = false;
    char base[32];
    cleanup_free unsigned char *data = mem_alloc(CONTENT_BYTES_MAX, 1);
    struct content given = {
        .kind = CONTENT_CONFIG, .base = base, .data = {data, CONTENT_BYTES_MAX}};
    init_cluster(w);
    for (int i = 0; i < CONTENTS_BYTES_MAX / CONTENT_BYTES_MAX; i++) {
        snprintf(base, sizeof(base), "c%d", i);
        assert_int_equal(content_next(&d, &given, "", &add, &same, &err), 0);
        must(w, CHANGE_CONTENT_ADD, &add);
        record_release(&content_type, &add.content);
    }
    /* A deploy that changes none of them goes on working. */
    assert_int_equal(content_next(&d, &given, "", &add, &same, &err), 0);
    assert_true(same);
    str_fill(base, sizeof(base), "more");
    assert_int_equal(content_next(&d, &given, "", &add, &same, &err), ERR_TOOBIG);
    assert_non_null(strstr(err.msg, "would total 65 MiB (limit 64 MiB)"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(all_together_have_a_limit, world_setup, world_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
