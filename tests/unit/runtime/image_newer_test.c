/* SPDX-License-Identifier: Apache-2.0 */
/* Which tags are newer versions of another. */
#include "runtime/image/image_newer.h"

#include "base/base.h"

#include <setjmp.h>

#include <cmocka.h>

static void test_only_tags_of_the_same_form_count(void **state)
{
    static const char *const cases[][3] = {
        /* the tag that runs, the registry's, "patch minor major" */
        {"1.2.3", "1.2.10 1.2.9 1.2.2 1.10.0 1.3.7 3.0.0 2.9.9 0.9.9", "1.2.10 1.10.0 3.0.0"},
        {"1.2.3", "1.2.3 1.3 2 v1.2.4 1.2.4-rc1 1.2.4b1 1.2.3.1 1.2.4. latest 1..4", "  "},
        {"v1.2-alpine", "v1.3-alpine 1.4-alpine v1.5 v1.6-alpine3.20", " v1.3-alpine "},
        {"3", "4 20240606 99999999999999999999999", "  4"},
        {"2024.09.1", "2024.09.2 2024.10.0 2025.01.0", "2024.09.2 2024.10.0 2025.01.0"},
        {"4.0.1.90", "4.0.1.100 4.0.1.101.1", "4.0.1.100  "},
        {"3f2a", "4f2a", "  "},
        {"latest", "1 2.0", "  "},
    };
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct image_versions v = {0};
        cleanup_free char *tags = str_copy(cases[i][1]);
        for (char *rest = tags; rest;)
            image_versions_add(&v, cases[i][0], strsep(&rest, " "));
        cleanup_free char *got = str_printf("%s %s %s", v.patch, v.minor, v.major);
        assert_string_equal(got, cases[i][2]);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_only_tags_of_the_same_form_count)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
