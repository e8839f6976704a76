/* SPDX-License-Identifier: Apache-2.0 */
/* The filters of Docker's lists. */
#include "node/frontend/docker/common/docker_filter.h"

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
        assert_int_equal(docker_filter_parse(broken[i], &lists, &err), ERR_INVALID);
    assert_int_equal(docker_filter_parse("{\"label\":[\"a=b=c\",\"d\"]}", &lists, &err), 0);
    assert_int_equal(docker_filter_parse("{\"label\":{\"a=b=c\":true,\"d\":true}}", &sets, &err),
                     0);
    assert_true(json_equal(lists, sets));
    assert_true(docker_filter_labels(lists, labels));
    json_object_del(labels, "d");
    assert_false(docker_filter_labels(lists, labels));
    assert_int_equal(docker_filter_check(lists, "id labels", &err), ERR_INVALID);
}

static void test_patterns_agree_with_regexec(void **state)
{
    static const char *const patterns[] = {"eb",    "^eb",          "^/?web$",     "w.*1$",
                                           "b\\.1", "we+b",         "^db|1$",      "^$",
                                           "we*b-", "(x|web|db)-1", "^/(web|db)$", "b.[0-9]"};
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

static void test_a_value_that_is_not_understood_is_refused(void **state)
{
    static const char known[] = "label name=REGEX all=BOOL until=ONE exited=NUMBER publish=PORTS "
                                "status=running|exited";
    static const char *const cases[][3] = {
        /* key, valid values, invalid values */
        {"name", "[\"(a|b)\", \"\"]", "[\"a\", \"(a\"]"},
        {"name", "[\".{999}\"]", "[\"(.{999}){3}\", \"(.{999}){3}\", \"(.{999}){3}\"]"},
        {"all", "[\"1\"]", "[\"yes\"]"},
        {"all", "[\"false\"]", "[\"true\", \"false\"]"},
        {"until", "[\"1h\"]", "[\"1h\", \"9h\"]"},
        {"until", "[\"1h\"]", "[]"},
        {"exited", "[\"0\", \"137\"]", "[\"x\"]"},
        {"publish", "[\"80\", \"1-9/udp\"]", "[\"9-1\"]"},
        {"status", "[\"running\", \"exited\"]", "[\"running|exited\"]"},
    };
    struct err err;
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
        for (size_t k = 1; k <= 2; k++) {
            json_auto_t *filters = json_pack("{so}", cases[i][0], json_loads(cases[i][k], 0, NULL));
            if (docker_filter_check(filters, known, &err) != (k == 1 ? 0 : ERR_INVALID))
                fail_msg("%s=%s", cases[i][0], cases[i][k]);
        }
}

static void test_a_short_name_is_not_taken_for_an_id(void **state)
{
    json_auto_t *filters = json_pack("{s[s] s[s]}", "name", "db", "id", "db12ef");
    (void)state;
    assert_false(docker_filter(filters, "name", DOCKER_ID, "db12ef34"));
    assert_true(docker_filter(filters, "id", DOCKER_ID, "db12ef34"));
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
    assert_int_equal(until("0x1h"), -1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_both_forms_read_the_same),
        cmocka_unit_test(test_patterns_agree_with_regexec),
        cmocka_unit_test(test_a_value_that_is_not_understood_is_refused),
        cmocka_unit_test(test_a_short_name_is_not_taken_for_an_id),
        cmocka_unit_test(test_until),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
