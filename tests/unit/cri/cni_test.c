/* SPDX-License-Identifier: Apache-2.0 */
/* CNI configurations and results. Real plugins run in tests/e2e/cri/sandboxes.sh. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/base.h"
#include "runtime/cri/cni/cni_config.h"
#include "runtime/cri/cni/cni_result.h"

static struct err err;

/* Tests write JSON with single quotes. */
static char *quoted(const char *text)
{
    char *copy = str_copy(text);
    for (char *c = copy; (c = strchr(c, '\''));)
        *c = '"';
    return copy;
}

static json_t *json_of(const char *text)
{
    cleanup_free char *json = quoted(text);
    return json_loads(json, 0, NULL);
}

static json_t *parse(const char *text)
{
    cleanup_free char *json = quoted(text);
    return cni_config_parse(json, strlen(json), &err);
}

static void expect_json(json_t *got, const char *wanted)
{
    json_auto_t *owned = got, *want = json_of(wanted);
    cleanup_free char *a = json_dumps(owned, JSON_SORT_KEYS), *b = json_dumps(want, JSON_SORT_KEYS);
    assert_non_null(a);
    assert_string_equal(a, b);
}

static void a_single_plugin_becomes_a_list(void **state)
{
    (void)state;
    expect_json(parse("\xef\xbb\xbf{\r\n'name': 'n', 'type': 'ptp'}\r\n"),
                "{'cniVersion': '0.1.0', 'name': 'n', 'plugins': [{'name': 'n', 'type': 'ptp'}]}");
}

static void the_newest_known_version_is_chosen(void **state)
{
    (void)state;
    json_auto_t *old = parse("{'cniVersion': '0.3.1', 'name': 'n', 'type': 'a'}");
    json_auto_t *list =
        parse("{'cniVersion': '0.3.1', 'cniVersions': ['1.0.0', '9.0.0', 4, '0.4.0'],"
              "'name': 'n', 'plugins': [{'type': 'a'}]}");
    assert_string_equal(json_string_value(json_object_get(list, "cniVersion")), "1.0.0");
    assert_true(cni_config_caches_result(list));
    assert_false(cni_config_caches_result(old));
}

static void faults_are_named(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {"", "line 1"},
        {"{\r\n'name': 'n',\r\n}", "line 3"},
        {"[]", "\"name\""},
        {"{'name': '../n', 'type': 'a'}", "\"name\""},
        {"{'name': 'n', 'type': 'a', 'cniVersion': '2.0.0'}", "unsupported cniVersion '2.0.0'"},
        {"{'name': 'n', 'plugins': []}", "1 to 32 plugins"},
        {"{'name': 'n', 'plugins': {'type': 'a'}}", "1 to 32 plugins"},
        {"{'name': 'n', 'plugins': [{'type': 'a'}, 3]}", "plugin 2"},
        {"{'name': 'n', 'type': '../../bin/sh'}", "plugin 1"},
    };
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        assert_null(parse(cases[i][0]));
        if (!strstr(err.msg, cases[i][1]))
            fail_msg("%s: %s", cases[i][0], err.msg);
    }
}

static void a_plugin_gets_only_what_it_declares(void **state)
{
    (void)state;
    json_auto_t *list =
        parse("{'cniVersion': '1.0.0', 'name': 'n', 'plugins': ["
              "{'type': 'a', 'name': 'own', 'prevResult': {}},"
              "{'type': 'b', 'capabilities': {'dns': true, 'bandwidth': false, 'mac': true}}]}");
    json_auto_t *offered = json_of("{'dns': 1, 'bandwidth': 2, 'portMappings': 3}");
    json_auto_t *previous = json_of("{'ips': []}");
    expect_json(cni_plugin_input(list, 0, offered, NULL),
                "{'cniVersion': '1.0.0', 'name': 'n', 'type': 'a'}");
    expect_json(cni_plugin_input(list, 1, offered, previous),
                "{'cniVersion': '1.0.0', 'name': 'n', 'type': 'b', 'prevResult': {'ips': []},"
                "'capabilities': {'dns': true, 'bandwidth': false, 'mac': true},"
                "'runtimeConfig': {'dns': 1}}");
}

static void addresses_of_every_version(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {"{'ips': [{'address': '2001:DB8:0::5/64'}, {'address': '192.0.2.5/24'}]}",
         " 192.0.2.5 2001:db8::5"},
        {"{'interfaces': [{'name': 'cni0'}, {'name': 'eth0'}], 'ips': ["
         "{'interface': 0, 'address': '192.0.2.1/24'}, {'interface': 1, 'address': '192.0.2.2/24'},"
         "{'interface': -1, 'address': '192.0.2.3/24'}]}",
         " 192.0.2.2 192.0.2.3"},
        {"{'ip6': {'ip': '2001:db8::5/64'}}", " 2001:db8::5"},
        {"{'ips': []}", NULL},
        {"{'ips': [{'address': '192.0.2/24'}]}", NULL},
        {"{'ips': [7]}", NULL},
    };
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        json_auto_t *result = json_of(cases[i][0]);
        struct cni_addresses found = {0};
        cleanup_buf struct buf text = BUF_INIT;
        assert_int_equal(cni_result_addresses(result, &found, &err), cases[i][1] ? 0 : ERR_FAILED);
        for (size_t k = 0; k < found.n; k++)
            buf_printf(&text, " %s", found.text[k]);
        assert_string_equal(str_or_empty(text.data), str_or_empty(cases[i][1]));
    }
}

static void a_plugins_error_is_passed_on(void **state)
{
    (void)state;
    cni_result_error("{\"code\": 11, \"msg\": \"full\", \"details\": \"range 0\"}", "x", 1, &err);
    assert_string_equal(err.msg, "full: range 0");
    cni_result_error("", "\npanic: nil\ngoroutine 1", 2, &err);
    assert_string_equal(err.msg, "exit status 2: panic: nil");
    cni_result_error("", "", 137, &err);
    assert_string_equal(err.msg, "exit status 137");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_single_plugin_becomes_a_list),
        cmocka_unit_test(the_newest_known_version_is_chosen),
        cmocka_unit_test(faults_are_named),
        cmocka_unit_test(a_plugin_gets_only_what_it_declares),
        cmocka_unit_test(addresses_of_every_version),
        cmocka_unit_test(a_plugins_error_is_passed_on),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
