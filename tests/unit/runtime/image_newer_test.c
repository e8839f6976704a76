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
        {"4.0.14.2939-ls283", "4.0.15.2941-ls290 4.0.15.2941-ls289 4.0.15.2941",
         "4.0.15.2941-ls290  "},
        {"5.1-ls9", "5.1-ls10 5.0-ls11", "5.1-ls10  "},
        {"version-4.0.15", "version-4.0.16 version-4.1.0 nightly-4.2.0",
         "version-4.0.16 version-4.1.0 "},
        {"1.27.3-alpine3.20", "1.27.5-alpine3.21 1.27.5-alpine3.20 1.27.6-alpine3.19",
         "1.27.5-alpine3.21  "},
        {"RELEASE.2025-01-20T14-49-07Z",
         "RELEASE.2025-01-20T15-00-00Z RELEASE.2025-04-03T14-56-28Z RELEASE.2024-12-18T13-15-44Z",
         "RELEASE.2025-01-20T15-00-00Z RELEASE.2025-04-03T14-56-28Z "},
        {"2.1.0-pg16", "2.1.1-pg16 2.1.1-pg17 2.2.0-pg15", "2.1.1-pg16  2.1.1-pg17"},
        {"16-3.4", "16-3.5 17-3.4", " 16-3.5 17-3.4"},
        {"7.4.1-debian-12-r3", "7.4.2-debian-12-r0 7.4.2-debian-13-r0",
         "7.4.2-debian-12-r0  7.4.2-debian-13-r0"},
        {"arm32v6-1.2", "arm32v7-1.2 arm32v6-1.3", " arm32v6-1.3 "},
        {"1.2.3-g3f2a91c", "1.2.3-gffffff1 1.2.4-g00aa11b", "1.2.4-g00aa11b  "},
        {"1.2.4-rc1", "1.2.4-rc2 1.2.4 1.2.4-beta7 1.3.0-rc1", "1.2.4 1.3.0-rc1 "},
        {"sha-1234567", "sha-2345678", "  "},
    };
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct image_candidates v = {0};
        cleanup_free char *tags = str_copy(cases[i][1]);
        for (char *rest = tags; rest;)
            image_candidates_add(&v, cases[i][0], strsep(&rest, " "));
        cleanup_free char *got =
            str_printf("%s %s %s", v.tags[IMAGE_STEP_PATCH][0], v.tags[IMAGE_STEP_MINOR][0],
                       v.tags[IMAGE_STEP_MAJOR][0]);
        assert_string_equal(got, cases[i][2]);
    }
}

static void test_a_tag_is_a_version_a_channel_or_neither(void **state)
{
    static const char *const cases[][2] = {
        {"latest", "channel"},
        {"stable-arm64v8", "channel"},
        {"x86_64", "channel"},
        {"16", "version"},
        {"bookworm-20250113", "version"},
        {"sha-3f2a91c", ""},
        {"main-abcdefa", ""},
        {"3f2a", ""},
        {"1.99999999999999999999", ""},
    };
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
        assert_string_equal(image_tag_is_version(cases[i][0])   ? "version"
                            : image_tag_is_channel(cases[i][0]) ? "channel"
                                                                : "",
                            cases[i][1]);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_only_tags_of_the_same_form_count),
        cmocka_unit_test(test_a_tag_is_a_version_a_channel_or_neither),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
