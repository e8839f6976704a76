/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A container's record: what earlier releases wrote is read, and written as they read it.
 */
#include "base/buf.h"
#include "base/cleanup.h"
#include "base/container/option_syntax.h"
#include "base/err.h"
#include "base/fs/file.h"
#include "base/mem.h"
#include "runtime/bundle/capability.h"
#include "runtime/bundle/container_json.h"
#include "runtime/bundle/container_record.h"
#include "runtime/bundle/cpuset.h"
#include "runtime/bundle/device.h"
#include "runtime/common/internal.h"
#include "tests/unit/texts.h"

#include <jansson.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

static struct err err;
static char dir[] = "/tmp/wherry-record-XXXXXX";
static struct runtime rt = {.data_dir = dir};

static void write_record(const char *id, const char *text)
{
    cleanup_free char *folder = str_printf("%s/containers/%s", dir, id);
    cleanup_free char *path = str_printf("%s/spec.json", folder);
    assert_int_equal(file_mkdirs(folder, 0700, &err), 0);
    assert_int_equal(file_write_fast(path, text, strlen(text), 0600, &err), 0);
}

/* tests/fixtures/container-0.8.0.json: by the program of 0.8.0, with every field it had. */
static void test_record_of_0_8_0(void **unused)
{
    (void)unused;
    cleanup_buf struct buf text = BUF_INIT;
    if (file_read("tests/fixtures/container-0.8.0.json", 1 << 20, &text, &err) < 0)
        fail_msg("run this in the repository: %s", err.msg);
    json_t *json = json_loadb(text.data, text.len, 0, NULL);
    struct container_spec got;
    if (container_json_read(json, &got, &err) < 0)
        fail_msg("%s", err.msg);
    const struct container_spec want = {
        .id = "t42",
        .image = "docker.io/library/web@sha256:1234",
        .entrypoint_set = true,
        COMMAND("serve", "-v"),
        TEXTS(env, "A=1", "B=x=y"),
        .hostname = "web-2",
        .user = "33:33",
        .working_dir = "/srv",
        .stop_signal = "SIGQUIT",
        .mounts = (struct container_mount[]){{.source = "/srv/data",
                                              .target = "/data",
                                              .read_only = true,
                                              .propagation = "rslave",
                                              .fill = true},
                                             {.source = "/srv/log", .target = "/log"}},
        .mounts_n = 2,
        .netns = "/run/wherry/netns/t42",
        .resolv_conf = "nameserver 169.254.1.1\noptions ndots:0\n",
        .hosts = "127.0.0.1\tlocalhost\n",
        .cpu_milli = 1500,
        .memory_bytes = 64 << 20,
        .pids_max = 300,
        .read_only = true,
        PAIRS(labels, {"tier", "web"}, {"empty", ""}),
        .options = {
            TEXTS(group_add, "media", "77"),
            .domainname = "corp.example",
            .tmpfs =
                (struct tmpfs_spec[]){{"/scratch", 1 << 20, 0700, LIST("noexec", "uid=1000"), 2},
                                      {.target = "/run"}},
            .tmpfs_n = 2,
            .shm_bytes = 1 << 20,
            TEXTS(cap_add, "NET_ADMIN", "SYS_TIME"),
            TEXTS(cap_drop, "MKNOD"),
            .privileged = true,
            .devices =
                (struct device_spec[]){{"/dev/fuse", "/dev/fuse2", "rw"}, {.source = "/dev/null"}},
            .devices_n = 2,
            TEXTS(device_rules, "c 1:3 rwm"),
            .no_new_privileges = true,
            .seccomp = "unconfined",
            .apparmor = "wherry-web",
            PAIRS(sysctls, {"net.core.somaxconn", "512"}, {"kernel.sem", "1 2 3 4"}),
            .ulimits = (struct ulimit_spec[]){{"nofile", 10, 20}, {"core", -1, -1}},
            .ulimits_n = 2,
            .init = INIT_YES,
            .stdin_open = true,
            .tty = true,
            .pid = "host",
            .ipc = "host",
            .uts = "host",
            .userns = "auto",
            .cgroup = "host",
            .memswap_bytes = -1,
            .swappiness_set = 11,
            .reserved_bytes = 32 << 20,
            .cpuset = "0-1",
            .cpu_shares = 512,
            .blkio = {.weight = 300,
                      .weights = &(struct io_spec){"/dev/sda", 200},
                      .weights_n = 1,
                      .read_bps = &(struct io_spec){"/dev/sda", 7000000},
                      .read_bps_n = 1,
                      .write_bps = &(struct io_spec){"/dev/sda", 8000000},
                      .write_bps_n = 1,
                      .read_iops = &(struct io_spec){"/dev/sda", 90},
                      .read_iops_n = 1,
                      .write_iops = (struct io_spec[]){{"/dev/sda", 100}, {"/dev/sdb", 110}},
                      .write_iops_n = 2},
            .oom_score_adj = -12,
            .oom_kill_disable = true,
            .logging = {.driver = "none",
                        PAIRS(options, {"max-size", "5000000"}, {"max-file", "6"})},
            .runtime = "crun",
            .storage_bytes = 1 << 30,
            PAIRS(annotations, {"org.test", "a=b"}),
        }};
    for (size_t i = 0; i < container_spec_type.fields_n; i++)
        if (!record_field_equal(&container_spec_type.fields[i], &got, &want))
            fail_msg("%s is another", container_spec_type.fields[i].name);
    for (size_t i = 0; i < container_options_type.fields_n; i++)
        if (!record_field_equal(&container_options_type.fields[i], &got.options, &want.options))
            fail_msg("options.%s is another", container_options_type.fields[i].name);
    /* Who goes back to 0.8.0 finds what that would have written. */
    json_t *again = container_json_write(&want, &err);
    json_object_del(json, "version");
    json_object_del(json, "image_digest");
    cleanup_free char *before = json_dumps(json, JSON_SORT_KEYS);
    cleanup_free char *after = json_dumps(again, JSON_SORT_KEYS);
    assert_string_equal(before, after);
    record_release(&container_spec_type, &got);
    json_decref(json);
    json_decref(again);
}

/* What a later release adds is passed over, and what is not UTF-8 is not written. */
static void test_what_cannot_be_written_or_read(void **unused)
{
    (void)unused;
    json_t *json = json_pack("{s:s, s:i, s:[{s:s, s:s, s:b}]}", "id", "t1", "later", 1, "mounts",
                             "source", "/a", "target", "/b", "later", 1);
    struct container_spec spec;
    assert_int_equal(container_json_read(json, &spec, &err), 0);
    assert_string_equal(spec.mounts[0].target, "/b");
    record_release(&container_spec_type, &spec);
    json_decref(json);
    const struct container_spec odd = {.id = "t1", TEXTS(env, "A=\xff")};
    assert_null(container_json_write(&odd, &err));
    assert_string_equal(err.msg, "env: not valid UTF-8");
}

static void test_damaged(void **unused)
{
    (void)unused;
    static const char *const texts[] = {
        "",
        "[]",
        "{",
        "{\"version\": 2, \"image_digest\": \"d\", \"id\": \"bad\", \"image\": \"i\"}",
        "{\"version\": 1, \"image_digest\": \"d\", \"id\": \"other\", \"image\": \"i\"}",
        "{\"version\": 1, \"id\": \"bad\", \"image\": \"i\"}",
        "{\"version\": 1, \"image_digest\": \"d\", \"id\": \"bad\", \"image\": 7}",
        "{\"version\": 1, \"image_digest\": \"d\", \"id\": \"bad\", \"image\": \"i\", \"env\": "
        "[1]}",
        "{\"version\": 1, \"image_digest\": \"d\", \"id\": \"bad\", \"image\": \"i\", \"tty\": 1}",
        "{\"version\": 1, \"image_digest\": \"d\", \"id\": \"bad\", \"image\": \"i\", "
        "\"mounts\": [\"x\"]}",
        "{\"version\": 1, \"image_digest\": \"d\", \"id\": \"bad\", \"image\": \"i\", "
        "\"io\": [{\"kind\": \"odd\", \"path\": \"/x\"}]}"};
    for (size_t i = 0; i < ARRAY_SIZE(texts); i++) {
        struct container_record record;
        write_record("bad", texts[i]);
        if (container_record_load(&rt, "bad", &record, &err) != ERR_CORRUPT)
            fail_msg("text %zu is not refused", i);
        assert_non_null(strstr(err.msg, "bad/spec.json is corrupt"));
    }
}

static uint64_t set_of(char *const *add, char *const *drop, bool privileged)
{
    struct container_spec spec = {.options = {.cap_add = (char **)(uintptr_t)add,
                                              .cap_drop = (char **)(uintptr_t)drop,
                                              .privileged = privileged}};
    while (add && add[spec.options.cap_add_n])
        spec.options.cap_add_n++;
    while (drop && drop[spec.options.cap_drop_n])
        spec.options.cap_drop_n++;
    uint64_t set = 0, own = ((UINT64_C(1) << 41) - 1) & ~(UINT64_C(1) << 24);
    if (capability_set(&spec, own, &set, &err) < 0)
        return UINT64_MAX;
    return set;
}

static void test_capabilities(void **unused)
{
    (void)unused;
    char *none[] = {NULL}, *all[] = {"all", NULL}, *admin[] = {"cap_sys_admin", NULL},
         *chown[] = {"CHOWN", NULL}, *odd[] = {"CAP_ODD", NULL},
         *resource[] = {"SYS_RESOURCE", NULL}, *all_and[] = {"ALL", "CHOWN", NULL};
    uint64_t own = ((UINT64_C(1) << 41) - 1) & ~(UINT64_C(1) << 24);
    assert_int_equal(set_of(NULL, NULL, false), 0xa80425fb);
    assert_int_equal(set_of(none, none, false), 0xa80425fb);
    assert_int_equal(set_of(admin, NULL, false), 0xa82425fb);
    assert_int_equal(set_of(NULL, chown, false), 0xa80425fa);
    assert_int_equal(set_of(chown, chown, false), 0xa80425fb);
    assert_int_equal(set_of(chown, all, false), 1);
    assert_int_equal(set_of(chown, all_and, false), 1);
    assert_int_equal(set_of(all, NULL, false), own);
    assert_int_equal(set_of(all, chown, false), own & ~UINT64_C(1));
    assert_int_equal(set_of(NULL, all, true), own);
    assert_int_equal(set_of(odd, NULL, false), UINT64_MAX);
    assert_int_equal(err.code, ERR_INVALID);
    assert_int_equal(set_of(NULL, odd, false), UINT64_MAX);
    assert_int_equal(set_of(resource, NULL, false), UINT64_MAX);
    assert_int_equal(err.code, ERR_UNSUPPORTED);
    for (int i = 0; i <= CAPABILITY_LAST; i++)
        assert_int_equal(capability_number(capability_names[i]), i);
    assert_int_equal(capability_number(""), -1);
    assert_int_equal(capability_number("CAP_"), -1);
}

static void test_cpusets(void **unused)
{
    (void)unused;
    cpu_set_t set;
    assert_true(cpuset_parse("0-2,7", &set));
    assert_int_equal(CPU_COUNT(&set), 4);
    assert_true(CPU_ISSET(2, &set) && CPU_ISSET(7, &set) && !CPU_ISSET(3, &set));
    static const char *const wrong[] = {
        "", "-", "1-", "2-1", "1,", ",1", "a", "1 ", "1024", "-1", "99999999999999999999"};
    for (size_t i = 0; i < ARRAY_SIZE(wrong); i++)
        assert_false(cpuset_parse(wrong[i], &set));
}

static void test_device_rules(void **unused)
{
    (void)unused;
    struct device_rule rule;
    assert_true(device_rule_parse("c 1:3 rwm", &rule));
    assert_true(rule.type == 'c' && rule.major == 1 && rule.minor == 3);
    assert_string_equal(rule.access, "rwm");
    assert_true(device_rule_parse("a *:* m", &rule));
    assert_true(rule.type == 'a' && rule.major == -1 && rule.minor == -1);
    static const char *const wrong[] = {
        "",         "c",         "c 1:3",    "c 1:3 x",  "d 1:3 r",          "c 1 r",     "c 1: r",
        "c 1:3 rr", "c 1:3 r w", "cc 1:3 r", "c -1:3 r", "c 1:9999999999 r", "c 1:3 rwmr"};
    for (size_t i = 0; i < ARRAY_SIZE(wrong); i++) {
        if (device_rule_parse(wrong[i], &rule))
            fail_msg("'%s' is taken", wrong[i]);
    }
}

int main(void)
{
    check(mkdtemp(dir));
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_record_of_0_8_0),
        cmocka_unit_test(test_what_cannot_be_written_or_read),
        cmocka_unit_test(test_damaged),
        cmocka_unit_test(test_capabilities),
        cmocka_unit_test(test_cpusets),
        cmocka_unit_test(test_device_rules),
    };
    int failed = cmocka_run_group_tests(tests, NULL, NULL);
    file_remove_tree(dir, &err);
    return failed;
}
