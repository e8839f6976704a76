/* SPDX-License-Identifier: Apache-2.0 */
/* Which images a registry is asked about. A stranger may own the same name there. */
#include "node/automation/update/outdated.h"

#include "base/base.h"
#include "runtime/image/format/image_name.h"
#include "store/apply/apply.h"

#include <setjmp.h>

#include <cmocka.h>

static void test_only_tags_of_a_registry_are_followed(void **state)
{
    cleanup_free char *pinned = str_printf("app@sha256:%064d", 0);
    struct spec specs[] = {
        {.image = "app:1"},
        {.image = "app:1", .built.source = "recipe"},
        {.image = "app:1", .pull_policy = PULL_NEVER},
        {.image = pinned},
    };
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(specs); i++) {
        struct image_ref ref;
        struct err err;
        specs[i].auto_update.schedule = "@daily";
        assert_int_equal(outdated_ref(&specs[i], &ref, &err), i ? ERR_UNSUPPORTED : 0);
        assert_int_equal(auto_update_validate(&specs[i], "app", &err), i ? ERR_INVALID : 0);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_only_tags_of_a_registry_are_followed)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
