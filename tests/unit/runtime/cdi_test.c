/* SPDX-License-Identifier: Apache-2.0 */
/* CDI files: syntax, versions, precedence, and files that no longer match the machine. */
#include "runtime/cdi/cdi.h"

#include "base/base.h"
#include "base/container/device_request.h"
#include "base/fs/file.h"
#include "runtime/cdi/cdi_file.h"

#include <setjmp.h>
#include <stdarg.h>
#include <sys/stat.h>

#include <cmocka.h>

#define HEAD(version)  "cdiVersion: " version "\nkind: a.org/gpu\n"
#define DEVICE(edits)  "devices: [{name: x, containerEdits: {" edits "}}]\n"
#define FILE_OF(edits) HEAD("1.1.0") DEVICE(edits)

static char top[32], low[40], high[40];
static const char *const dirs[] = {low, high, NULL};

static int setup(void **state)
{
    (void)state;
    str_fill(top, sizeof(top), "/tmp/wherry-cdi-XXXXXX");
    assert_non_null(mkdtemp(top));
    snprintf(low, sizeof(low), "%s/etc", top);
    snprintf(high, sizeof(high), "%s/run", top);
    return mkdir(low, 0700) | mkdir(high, 0700);
}

static int teardown(void **state)
{
    (void)state;
    return file_remove_tree(top, NULL);
}

static void put(const char *dir, const char *name, const char *text)
{
    cleanup_free char *path = str_printf("%s/%s", dir, name);
    assert_int_equal(file_write_fast(path, text, strlen(text), 0600, NULL), 0);
}

static void assert_has(const char *text, const char *part)
{
    if (!strstr(text, part))
        fail_msg("no '%s' in: %s", part, text);
}

/* The edits for the space-separated @names as JSON with single quotes, or the error. */
static char *resolve(const char *names)
{
    cleanup_of(container_options) struct container_options options = {0};
    cleanup_free char *copy = str_copy(names);
    struct err err;
    for (char *rest = copy, *name; (name = strsep(&rest, " "));)
        device_request_add_cdi(&options, name);
    json_auto_t *edits =
        cdi_resolve(dirs, options.device_requests, options.device_requests_n, &err);
    char *text = edits ? json_dumps(edits, JSON_COMPACT | JSON_SORT_KEYS) : str_copy(err.msg);
    for (char *quote; (quote = strchr(text, '"'));)
        *quote = '\'';
    return text;
}

static void assert_resolves(const char *names, const char *part)
{
    cleanup_free char *text = resolve(names);
    assert_has(text, part);
}

static void yaml_and_json_mean_the_same(void **state)
{
    static const char yaml[] = "---\ncdiVersion: 0.7.0\nkind: a.org/gpu\nannotations:\n"
                               "devices:\n- name: 0\n  containerEdits: &edits\n"
                               "    deviceNodes:\n    - {path: /dev/a, fileMode: 0660, gid: 44}\n"
                               "    additionalGIDs: [0o17]\n    mounts: ~\n"
                               "- {name: all, containerEdits: *edits}\n";
#define EDITS                                                                                      \
    "\"containerEdits\": {\"additionalGids\": [15], \"env\": [], \"deviceNodes\": "                \
    "[{\"path\": \"/dev/a\", \"fileMode\": 432, \"gid\": 44}]}"
    static const char json[] =
        "{\"cdiVersion\": \"0.7.0\",\n\t\"kind\": \"a.org/gpu\", \"devices\":"
        "[{\"name\": \"0\", " EDITS "}, {\"name\": \"all\", " EDITS "}]}";
    struct err err = {0};
    (void)state;
    json_auto_t *a = cdi_file_parse(yaml, strlen(yaml), true, &err);
    json_auto_t *b = cdi_file_parse(json, strlen(json), false, &err);
    assert_string_equal(err.msg, "");
    assert_true(json_equal(a, b));
}

static void an_invalid_file_is_refused_with_its_line_or_field(void **state)
{
    static const char *const rows[][2] = {
        {"", "the file is empty"},
        {"a: b\nc: [\n", "line "},
        {"a: 1\nb: 2\na: 3\n", "line 3: invalid or duplicate key"},
        {"a: &a [*a]\n", "line 1: invalid text or unknown alias"},
        {"[[[[[[[[[[[[[[[[[[]]]]]]]]]]]]]]]]]]", "nested too deeply"},
        {"just text", "cdiVersion is missing"},
        {HEAD("9.0.0") "future: 1", "unsupported cdiVersion '9.0.0'"},
        {HEAD("0.5.0") "devices: []", "devices is missing"},
        {HEAD("0.5.0") "devices: {name: x}", "devices: expected a list"},
        {"cdiVersion: 0.5.0\nkind: gpu\n" DEVICE(""), "invalid kind 'gpu'"},
        {"cdiVersion: 0.5.0\nkind: a.org/b.c\n" DEVICE(""), "requires cdiVersion 0.6.0"},
        {HEAD("0.3.0") "devices: [name: 0]", "name '0' requires cdiVersion 0.5.0"},
        {HEAD("0.5.0") "devices: [name: a b]", "invalid device name 'a b'"},
        {HEAD("0.5.0") "devices: [name: a, name: a]", "'a' is listed twice"},
        {HEAD("0.6.0") DEVICE("additionalGids: [1]"), "additionalGids requires cdiVersion 0.7.0"},
        {FILE_OF("mount: []"), "devices[0].containerEdits: unknown field 'mount'"},
        {FILE_OF("env: [A=1, B]"), "env[1]: 'B' is not NAME=VALUE"},
        {FILE_OF("additionalGids: [video]"), "additionalGids[0]: expected a number"},
        {FILE_OF("deviceNodes: [{path: dev}]"), "path: 'dev' is not an absolute path"},
        {FILE_OF("deviceNodes: [{path: /a, type: x}]"), "'x' is not one of b, c, u, p"},
        {FILE_OF("deviceNodes: [{path: /a, permissions: rx}]"), "'rx' is neither"},
        {FILE_OF("mounts: [{hostPath: /a}]"), "mounts[0]: containerPath is missing"},
        {FILE_OF("hooks: [{hookName: pre, path: /a}]"), "'pre' is not one of prestart"},
    };
    struct err err;
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        assert_null(cdi_file_parse(rows[i][0], strlen(rows[i][0]), true, &err));
        assert_has(err.msg, rows[i][1]);
    }
    assert_null(cdi_file_parse("{\n,", 3, false, &err));
    assert_has(err.msg, "line 2: ");
}

static void a_later_directory_wins_and_two_files_in_one_conflict(void **state)
{
    (void)state;
    put(low, "a.yaml", FILE_OF("env: [FROM=a]"));
    assert_resolves("a.org/gpu=x", "FROM=a");
    put(low, "b.yaml", FILE_OF("env: [FROM=b]"));
    assert_resolves("a.org/gpu=x", "/etc/a.yaml has this device too");
    put(high, "c.yaml", FILE_OF("env: [FROM=c]"));
    assert_resolves("a.org/gpu=x", "{'env':['FROM=c']}");
}

static void an_invalid_file_is_listed_and_affects_no_other(void **state)
{
    cleanup_of(device_inventory) struct device_inventory inventory = {0};
    cleanup_free char *fifo = str_printf("%s/d.json", high);
    (void)state;
    put(low, "a.json", "{");
    put(low, "b.yaml", FILE_OF("env: [A=1]"));
    put(low, "c.yml", FILE_OF(""));
    put(low, "README", "not a CDI file");
    assert_int_equal(mkfifo(fifo, 0600), 0);
    cdi_inventory(dirs, NULL, &inventory);
    assert_int_equal(inventory.cdi_errors_n, 3);
    assert_has(inventory.cdi_errors[0], "/etc/a.json: line 1: ");
    assert_has(inventory.cdi_errors[1],
               "/etc/c.yml: the file is ignored, because its name must end in .yaml");
    assert_has(inventory.cdi_errors[2], "/run/d.json: not a regular file");
    assert_resolves("a.org/gpu=x", "A=1");
}

static void a_stale_file_names_what_has_changed(void **state)
{
    static const char *const rows[][2] = {
        {FILE_OF("deviceNodes: [path: /dev/nosuch]"),
         "/dev/nosuch does not exist; load its driver"},
        {FILE_OF("deviceNodes: [{path: /dev/null, major: 509}]"), "is now device 1:3, not 509:0"},
        {FILE_OF("deviceNodes: [{path: /dev/null, type: b}]"), "/dev/null has type c, not b"},
        {FILE_OF("deviceNodes: [{path: /dev/a, hostPath: /tmp}]"), "/tmp is not a device file"},
        {FILE_OF("hooks: [{hookName: poststop, path: /nosuch}]"), "/nosuch does not exist"},
        {FILE_OF("") "containerEdits: {mounts: [{hostPath: /old.so, containerPath: /a}]}",
         "a.yaml: /old.so does not exist; generate the file again"},
        {FILE_OF("netDevices: [{hostInterfaceName: a, name: b}]"), "netDevices is not supported"},
        {FILE_OF("intelRdt: {closID: a}"), "intelRdt is not supported"},
    };
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        put(low, "a.yaml", rows[i][0]);
        assert_resolves("a.org/gpu=x", "cannot use a.org/gpu=x: /tmp/");
        assert_resolves("a.org/gpu=x", rows[i][1]);
    }
}

static void edits_are_completed_from_the_machine(void **state)
{
    static const char *const rows[][2] = {
        {FILE_OF("deviceNodes: [{path: /dev/a, hostPath: /dev/zero}]"),
         "'major':1,'minor':5,'path':'/dev/a','type':'c'"},
        {FILE_OF("deviceNodes: [{path: /dev/nosuch, type: u, major: 1, minor: 7}]"),
         "{'fileMode':438,'major':1,'minor':7,'path':'/dev/nosuch','type':'c'}"},
        {FILE_OF("mounts: [{hostPath: /tmp, containerPath: /a, options: [ro]}]"),
         "'options':['ro','rbind'],'type':'bind'"},
        {FILE_OF("mounts: [{hostPath: tmpfs, containerPath: /a, type: tmpfs}]"),
         "'options':[],'type':'tmpfs'"},
        {FILE_OF("hooks: [{hookName: startContainer, path: /in/image}]"), "'path':'/in/image'}"},
    };
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        put(low, "a.yaml", rows[i][0]);
        assert_resolves("a.org/gpu=x", rows[i][1]);
    }
}

static void the_edits_of_a_file_apply_once_before_those_of_its_devices(void **state)
{
    (void)state;
    put(low, "a.yaml",
        HEAD("0.5.0") "containerEdits: {env: [SHARED=1]}\ndevices:\n"
                      "- {name: 10, containerEdits: {env: [TEN=1]}}\n"
                      "- {name: 2, containerEdits: {env: [TWO=1]}}\n"
                      "- {name: 3, containerEdits: {env: [THREE=1]}}\n");
    assert_resolves("a.org/gpu=10 a.org/gpu=2", "{'env':['SHARED=1','TWO=1','TEN=1']}");
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(yaml_and_json_mean_the_same),
        TEST(an_invalid_file_is_refused_with_its_line_or_field),
        TEST(a_later_directory_wins_and_two_files_in_one_conflict),
        TEST(an_invalid_file_is_listed_and_affects_no_other),
        TEST(a_stale_file_names_what_has_changed),
        TEST(edits_are_completed_from_the_machine),
        TEST(the_edits_of_a_file_apply_once_before_those_of_its_devices),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
