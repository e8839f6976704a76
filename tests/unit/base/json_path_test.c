/* SPDX-License-Identifier: Apache-2.0 */
#include "base/text/json_path.h"

#include "base/base.h"

#include <setjmp.h>

#include <cmocka.h>

static json_t *document(void)
{
    return json_pack("{s{si sf sb sn si} sn si}", "Host", "Memory", 5, "Real", 1.0, "Off", false,
                     "Null", "a.b", 6, "twice", "Twice", 7);
}

static json_int_t integer(const json_t *json, const char *path, unsigned flags, struct err *err)
{
    return json_integer_value(json_path_expect(json, path, flags, JSON_INTEGER, err));
}

static void flags_choose_the_case_rule_and_the_separator(void **state)
{
    (void)state;
    json_auto_t *json = document();
    struct err err = {0};
    assert_ptr_equal(json_path_get(json, "", 0, &err), json);
    assert_int_equal(integer(json, "Host.Memory", 0, &err), 5);
    assert_null(json_path_get(json, "host.memory", 0, &err));
    assert_int_equal(integer(json, "host.memory", JSON_PATH_ANY_CASE, &err), 5);
    assert_null(json_path_get(json, "host.mem", JSON_PATH_ANY_CASE, &err));
    assert_int_equal(integer(json, "Host/a.b", JSON_PATH_SLASHES, &err), 6);
    assert_int_equal(err.code, 0);
}

static void null_is_absent_and_absent_is_no_error(void **state)
{
    (void)state;
    json_auto_t *json = document();
    struct err err = {0};
    assert_null(json_path_expect(json, "Host.Null", 0, JSON_STRING, &err));
    assert_null(json_path_get(json, "Host.Null.Below", 0, &err));
    assert_null(json_path_get(json, "Missing.Below", 0, &err));
    assert_null(json_path_get(NULL, "Host", 0, &err));
    assert_int_equal(integer(json, "twice", JSON_PATH_ANY_CASE, &err), 7);
    assert_ptr_equal(json_path_expect(json, "Host.Off", 0, JSON_TRUE, &err), json_false());
    assert_int_equal(err.code, 0);
}

static void the_first_wrong_type_is_reported(void **state)
{
    (void)state;
    json_auto_t *json = document();
    struct err err = {0};
    assert_null(json_path_expect(json, "Host.Real", 0, JSON_INTEGER, &err));
    assert_null(json_path_expect(json, "Host.Off", 0, JSON_STRING, &err));
    assert_int_equal(err.code, ERR_INVALID);
    assert_non_null(strstr(err.msg, "Host.Real"));
    err = (struct err){0};
    assert_null(json_path_get(json, "Host.Memory.Below", 0, &err));
    assert_int_equal(err.code, ERR_INVALID);
    assert_null(json_path_expect(json, "Host.Memory.Below", 0, JSON_ARRAY, NULL));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(flags_choose_the_case_rule_and_the_separator),
        cmocka_unit_test(null_is_absent_and_absent_is_no_error),
        cmocka_unit_test(the_first_wrong_type_is_reported),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
