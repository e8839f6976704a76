/* SPDX-License-Identifier: Apache-2.0 */
/* What a node reads about its OS image, and what status says of it. */
#include "tests/unit/store/world.h"

#include "base/fs/file.h"
#include "node/common/os_image.h"
#include "node/monitor/status/diagnose.h"
#include "node/monitor/status/diagnose_os_image.h"

#include <stdlib.h>

#define DAY_MS (INT64_C(24) * 3600 * 1000)

static void put(const char *root, const char *dir, const char *name, const char *text)
{
    struct err err;
    cleanup_free char *parent = str_printf("%s/%s", root, dir);
    cleanup_free char *path = str_printf("%s/%s", parent, name);
    assert_int_equal(file_mkdirs(parent, 0755, &err), 0);
    assert_int_equal(file_write_fast(path, text, strlen(text), 0644, &err), 0);
}

static void assert_reads(const char *root, struct node_os_image expected)
{
    cleanup_of(node_os_image) struct node_os_image image;
    os_image_read(root, &image);
    assert_string_equal(str_or_empty(image.version), str_or_empty(expected.version));
    assert_int_equal(image.built_ms, expected.built_ms);
    assert_int_equal(image.on_trial, expected.on_trial);
    assert_string_equal(str_or_empty(image.failed_update), str_or_empty(expected.failed_update));
}

static void the_files_are_read_and_invalid_values_are_left_out(void **state)
{
    char root[] = "/tmp/wherry-os-image.XXXXXX";
    struct err err;
    (void)state;
    assert_non_null(mkdtemp(root));
    assert_reads(root, (struct node_os_image){0});
    put(root, "usr/lib/wherry-os", "release", "WHERRY_VERSION=x\nBUILT=12\r\nVERSION=1.0+a-2");
    assert_reads(root, (struct node_os_image){.version = "1.0+a-2", .built_ms = 12000});
    put(root, "usr/lib/wherry-os", "release", "VERSION=a\033[2Jb\nBUILT=99999999999999999999\n");
    assert_reads(root, (struct node_os_image){0});
    put(root, "usr/lib/wherry-os", "release", "");
    put(root, "run/wherry-os", "trial", "");
    put(root, "run/wherry-os", "failed-update", "2.0\nthe daemon did not start\n");
    assert_reads(root, (struct node_os_image){.on_trial = true, .failed_update = "2.0"});
    assert_int_equal(file_remove_tree(root, &err), 0);
}

static void status_warns_after_ninety_days(void **state)
{
    cleanup_of(health_reply) struct health_reply reply = {0};
    struct node node = {.name = "attic"};
    (void)state;
    diagnose_os_image(&node, 1000 * DAY_MS, &reply);
    node.os_image = (struct node_os_image){.version = "1", .built_ms = 100 * DAY_MS};
    diagnose_os_image(&node, 0, &reply);
    diagnose_os_image(&node, 190 * DAY_MS, &reply);
    assert_int_equal(reply.findings_n, 0);
    diagnose_os_image(&node, 191 * DAY_MS, &reply);
    assert_int_equal(reply.findings_n, 1);
    assert_string_equal(reply.findings[0].reason, "os_image_outdated");
    assert_string_equal(reply.findings[0].level, FINDING_WARNING);
    assert_non_null(strstr(reply.findings[0].text, "91 days"));
}

static void status_warns_of_data_that_a_reboot_would_lose(void **state)
{
    cleanup_of(health_reply) struct health_reply reply = {0};
    struct node nodes[] = {{.id = 1, .name = "plain"},
                           {.id = 2, .name = "attic", .os_image.version = "1"}};
    struct mount_spec mounts[] = {
        {.kind = MOUNT_BIND, .source = "/srv/app", .target = "/a"},
        {.kind = MOUNT_BIND, .source = "/etc/localtime", .target = "/b"},
        {.kind = MOUNT_BIND, .source = "/etc/site", .target = "/c", .read_only = true}};
    const struct service service = {
        .id = 7, .stack = "app", .name = "web", .spec = {.mounts = mounts, .mounts_n = 3}};
    struct task task = {.service_id = 7, .node_id = 2, .desired = DESIRED_RUN};
    const struct view view = {.nodes = nodes, .nodes_n = 2, .tasks = &task, .tasks_n = 1};
    (void)state;
    diagnose_os_image_paths(&view, &service, &reply);
    mounts[2].read_only = false;
    task.node_id = 1;
    diagnose_os_image_paths(&view, &service, &reply);
    assert_int_equal(reply.findings_n, 0);
    task.node_id = 2;
    diagnose_os_image_paths(&view, &service, &reply);
    assert_int_equal(reply.findings_n, 1);
    assert_non_null(strstr(reply.findings[0].text, "/etc/site, which attic loses"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_files_are_read_and_invalid_values_are_left_out),
        cmocka_unit_test(status_warns_after_ninety_days),
        cmocka_unit_test(status_warns_of_data_that_a_reboot_would_lose),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
