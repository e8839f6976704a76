/* SPDX-License-Identifier: Apache-2.0 */
/* The ways in which people write mounts. */
#include "cli/compose/compose.h"

#include "base/base.h"

#include <setjmp.h>

#include <cmocka.h>

#include "compose_forms.h"

#define FILES(source) "\"kind\": \"files\", \"source\": \"" source "\", \"target\": \"/b\""
#define READ_ONLY     ", \"read_only\": true"
#define BOUND(options)                                                                             \
    "services: {a: {image: i, volumes: ['v:/b']}}\nvolumes: {v: {driver_opts: {" options "}}}"

static void a_path_has_one_spelling(void **state)
{
    (void)state;
    static const struct form forms[] = {
        {"volumes: ['.:/b']", FILES(".")},
        {"volumes: ['./:/b/']", FILES(".")},
        {"volumes: ['.//a/./x/../c/:/b']", FILES("./a/c")},
        {"volumes: ['.env:/b']", FILES("./.env")},
        {"volumes: ['..:/b']", FILES("..")},
        {"volumes: ['./../elsewhere:/b']", FILES("../elsewhere")},
        {"volumes: ['~:/b']", FILES("~")},
        {"volumes: ['~/My Music/:/b']", FILES("~/My Music")},
        {"volumes: ['.\\a\\c:/b']", FILES("./a/c")},
        {"volumes: ['${EMPTY:-./a}:/b']", FILES("./a")},
        {"volumes: [{type: bind, source: a, target: /b}]", FILES("./a")},
        {BOUND("type: none, o: bind, device: ./a"), FILES("./a")},
        {BOUND("o: 'ro,bind', device: a"), FILES("./a") READ_ONLY},
        {BOUND("type: '', o: bind, device: /a"), "\"value\": \"none\""},
    };
    check_forms(forms, ARRAY_SIZE(forms));
}

static void options_are_read(void **state)
{
    (void)state;
    static const struct form forms[] = {
        {"volumes: ['./a:/b:ro,Z']", FILES("./a") READ_ONLY},
        {"volumes: ['./a:/b:cached, RO']", FILES("./a") READ_ONLY},
        {"volumes: ['./a:/b:']", FILES("./a")},
        {"volumes: ['./a:/b:unheard-of,ro']", FILES("./a") READ_ONLY},
        {"volumes: ['/old:/b', './a:/b/']", "[{" FILES("./a")},
        {"volumes: [{type: bind, source: ./a, target: /b, read_only: true, consistency: cached,"
         " bind: {selinux: z, recursive: enabled}}]",
         FILES("./a") READ_ONLY},
    };
    static const struct form faults[] = {
        {"volumes: ['C:\\a:/b']", "c.yaml:4:15: services.web.volumes: 'C:\\a' is a Windows path"},
        {"volumes: ['${EMPTY}:/b']", "c.yaml:4:15: services.web.volumes: the source before ':' is"},
    };
    check_forms(forms, ARRAY_SIZE(forms));
    check_faults(faults, ARRAY_SIZE(faults));
}

#define LONG(source, bind) "volumes: [{type: bind, source: " source ", target: /b" bind "}]"

static void the_long_form_creates_its_source_as_in_compose(void **state)
{
    (void)state;
    static const struct form forms[] = {
        {LONG("./a", ""), "\"create_source\": true"},
        {LONG("./a", ", bind: {selinux: z}"), "\"create_source\": true"},
        {LONG("./a", ", bind: {create_host_path: false}"), "\"create_source\": false"},
        {LONG("./a", ", bind: {propagation: rprivate}"), "\"create_source\": false"},
        {LONG("./a", ", bind: {recursive: enabled}"), "\"create_source\": false"},
        {LONG("/a", ""), "\"create_source\": false"}, /* it depends on what the nodes have */
    };
    check_forms(forms, ARRAY_SIZE(forms));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_path_has_one_spelling),
        cmocka_unit_test(options_are_read),
        cmocka_unit_test(the_long_form_creates_its_source_as_in_compose),
    };
    return cmocka_run_group_tests_name("compose_mounts", tests, NULL, NULL);
}
