/* SPDX-License-Identifier: Apache-2.0 */
/* The logs of OCI runtimes. */
#include "runtime/common/oci_json.h"

#include "base/base.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static void the_last_error_is_found_in_either_layout(void **state)
{
    static const char *const cases[][2] = {
        {"{\"msg\":\"a\",\"level\":\"error\"}\n{\"msg\":\"b\",\"level\":\"fatal\"}\n", "b"},
        {"{\n  \"msg\": \"é\",\n  \"level\": \"error\"\n}\n"
         "{\n  \"msg\": \"b\",\n  \"level\": \"warning\"\n}\n",
         "é"},
        {"plain text\n{\"msg\":\"a\",\"level\":\"error\"}\n{\"msg\":\"cut", "a"},
        {"[]\n{}\n \n", ""},
    };
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        cleanup_free char *found = oci_json_last_error(cases[i][0]);
        assert_string_equal(str_or_empty(found), cases[i][1]);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_last_error_is_found_in_either_layout),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
