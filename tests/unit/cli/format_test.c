/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/common/format.h"

#include "base/buf.h"
#include "base/err.h"
#include "cluster/api/api.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

static char *ports[] = {"80/tcp", "443/tcp"};
static const struct service_info web = {
    .name = "app.web", .image = "a\033[2Jb", .replicas = 3, .ports = ports, .ports_n = 2};

static void gives(const char *format, const char *expected)
{
    cleanup_buf struct buf out = BUF_INIT;
    struct err err;
    assert_int_equal(format_check(format, &service_info_type, &err), 0);
    format_record(format, &service_info_type, &web, &out);
    assert_string_equal(out.data, expected);
}

static void refuses(const char *format, const char *reason)
{
    struct err err;
    assert_int_equal(format_check(format, &service_info_type, &err), ERR_INVALID);
    if (!strstr(err.msg, reason))
        fail_msg("'%s' gives '%s', not '%s'", format, err.msg, reason);
}

static void fields_stand_in_text(void **state)
{
    (void)state;
    gives("{name} has {replicas}", "app.web has 3\n");
    gives("{name}\\t{ports}", "app.web\t80/tcp,443/tcp\n");
    gives("plain", "plain\n");
    gives("{image}", "a?[2Jb\n");
}

static void what_is_no_field_is_said(void **state)
{
    (void)state;
    refuses("{nmae}", "unknown field 'nmae' (did you mean 'name'?)");
    refuses("{frobnicate}", "(use --json to see all fields)");
    refuses("{name.first}", "unknown field 'name.first'");
    refuses("{name", "missing closing '}'");
    refuses("{}", "unknown field ''");
    refuses("{{.Name}}", "write fields as {name}");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(fields_stand_in_text),
        cmocka_unit_test(what_is_no_field_is_said),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
