/* SPDX-License-Identifier: Apache-2.0 */
/* The filters of Docker's lists. */
#include "node/docker/common/filters.h"

#include "base/base.h"

#include <regex.h>
#include <setjmp.h>

#include <cmocka.h>

static void test_both_forms_read_the_same(void **state)
{
    static const char *const broken[] = {"{", "[]", "{\"a\":1}", "{\"a\":[1]}"};
    json_auto_t *lists = NULL, *sets = NULL, *labels = json_pack("{ss ss}", "a", "b=c", "d", "");
    struct err err;
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(broken); i++)
        assert_int_equal(docker_filters_parse(broken[i], &lists, &err), ERR_INVALID);
    assert_int_equal(docker_filters_parse("{\"label\":[\"a=b=c\",\"d\"]}", &lists, &err), 0);
    assert_int_equal(docker_filters_parse("{\"label\":{\"a=b=c\":true,\"d\":true}}", &sets, &err),
                     0);
    assert_true(json_equal(lists, sets));
    assert_true(docker_filter_labels(lists, labels));
    json_object_del(labels, "d");
    assert_false(docker_filter_labels(lists, labels));
    assert_int_equal(docker_filters_check(lists, "id labels", &err), ERR_INVALID);
}

static void test_patterns_agree_with_regexec(void **state)
{
    static const char *const patterns[] = {"eb",   "^eb",    "^/?web$", "w.*1$", "b\\.1",
                                           "we+b", "^db|1$", "^$",      "we*b-"};
    static const char *const names[] = {"", "web", "/web", "web.1", "web-1", "wb-", "weeb", "db"};
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(patterns); i++) {
        json_auto_t *filters = json_pack("{s[s]}", "name", patterns[i]);
        regex_t regex;
        assert_int_equal(regcomp(&regex, patterns[i], REG_EXTENDED), 0);
        for (size_t k = 0; k < ARRAY_SIZE(names); k++)
            if (docker_filter(filters, "name", DOCKER_PATTERN, names[k]) !=
                (regexec(&regex, names[k], 0, NULL, 0) == 0))
                fail_msg("%s against %s", patterns[i], names[k]);
        regfree(&regex);
    }
}

static int64_t until(const char *text)
{
    json_auto_t *filters = json_pack("{s[s]}", "until", text);
    int64_t ms = -1;
    docker_filter_until(filters, 10000000, &ms, NULL);
    return ms;
}

static void test_until(void **state)
{
    (void)state;
    assert_int_equal(until("1h30m"), 4600000);
    assert_int_equal(until("12.5"), 12500);
    assert_int_equal(until("1970-01-02"), 86400000);
    assert_int_equal(until("1970-01-01T02:00:00+01:00"), 3600000);
    assert_int_equal(until("1h30"), -1);
    assert_int_equal(until("nan"), -1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_both_forms_read_the_same),
        cmocka_unit_test(test_patterns_agree_with_regexec),
        cmocka_unit_test(test_until),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
