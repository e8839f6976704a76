/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/common/dockerd.h"

#include "base/base.h"
#include "base/fs/file.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define STOPPED(code) "\"HasBeenManuallyStopped\": true, \"State\": {\"ExitCode\": " #code "}"
#define RUNNING(pid)  "\"State\": {\"Running\": true, \"Pid\": " #pid "}"

static char root[64];

static int make_root(void **state)
{
    (void)state;
    str_fill(root, sizeof(root), "/tmp/wherry-dockerd-XXXXXX");
    return mkdtemp(root) ? 0 : -1;
}

static int remove_root(void **state)
{
    struct err err;
    (void)state;
    return file_remove_tree(root, &err);
}

/* A '|' in @text stands for a NUL. */
static void put(const char *directory, const char *name, const char *text)
{
    cleanup_free char *parent = str_printf("%s%s", root, directory);
    cleanup_free char *path = str_printf("%s/%s", parent, name);
    cleanup_free char *bytes = str_copy(text);
    struct err err;
    for (char *rest = bytes; rest;)
        strsep(&rest, "|");
    assert_int_equal(file_mkdirs(parent, 0700, &err), 0);
    assert_int_equal(file_write_fast(path, bytes, strlen(text), 0600, &err), 0);
}

static void add(const char *data_root, const char *name, const char *policy, const char *state)
{
    cleanup_free char *directory = str_printf("%s/containers/%s", data_root, name);
    cleanup_free char *host = str_printf("{\"RestartPolicy\": {\"Name\": \"%s\"}}", policy);
    cleanup_free char *config = str_printf(
        "{\"ID\": \"id-%s\", \"Name\": \"/%s\", %s, \"Config\": {\"Labels\": {"
        "\"com.docker.compose.oneoff\": \"False\", \"com.docker.compose.project\": \"shop\","
        "\"com.docker.compose.service\": \"db\"}}}",
        name, name, state);
    put(directory, "hostconfig.json", host);
    put(directory, "config.v2.json", config);
}

/* Each name is followed by '+' if the container runs, and else by '-'. */
static void assert_found(const char *wanted)
{
    cleanup_buf struct buf names = BUF_INIT;
    struct dockerd dockerd;
    dockerd_init(&dockerd, root);
    for (size_t i = 0; i < dockerd.containers_n; i++)
        buf_printf(&names, "%s%c", dockerd.containers[i].name,
                   dockerd.containers[i].running ? '+' : '-');
    dockerd_release(&dockerd);
    assert_string_equal(str_or_empty(names.data), wanted);
}

static void the_policy_decides_what_comes_back(void **state)
{
    (void)state;
    add("/var/lib/docker", "a", "always", STOPPED(0));
    add("/var/lib/docker", "b", "unless-stopped", STOPPED(137));
    add("/var/lib/docker", "c", "on-failure", STOPPED(0));
    add("/var/lib/docker", "d", "on-failure", STOPPED(137));
    add("/var/lib/docker", "e", "no", STOPPED(137));
    assert_found("a-d-");
}

static void a_container_runs_only_if_its_process_does(void **state)
{
    (void)state;
    add("/var/lib/docker", "a", "no", RUNNING(7));
    add("/var/lib/docker", "b", "no", RUNNING(7));
    add("/var/lib/docker", "c", "unless-stopped", RUNNING(8));
    put("/proc/7", "cgroup", "0::/system.slice/docker-id-a.scope\n");
    assert_found("a+c-");
}

static void a_moved_data_directory_is_found(void **state)
{
    (void)state;
    add("/one", "a", "always", STOPPED(0));
    add("/two", "b", "always", STOPPED(0));
    assert_found("");
    put("/etc/docker", "daemon.json", "{\"data-root\": \"/one\"}");
    assert_found("a-");
    put("/run", "docker.pid", "9");
    put("/proc/9", "cmdline", "/usr/bin/dockerd|--data-root|/two|");
    assert_found("b-");
    put("/etc", "other.json", "{\"data-root\": \"/two\"}");
    put("/proc/9", "cmdline", "dockerd|--config-file=/etc/other.json|");
    assert_found("b-");
}

static void damaged_files_and_unsafe_names_are_skipped(void **state)
{
    (void)state;
    add("/var/lib/docker", "a;b", "always", STOPPED(0));
    add("/var/lib/docker", "c", "always", "}");
    put("/var/lib/docker/containers/d", "config.v2.json", "");
    put("/etc/docker", "daemon.json", "[1]");
    add("/var/lib/docker", "e", "always", STOPPED(0));
    assert_found("e-");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(the_policy_decides_what_comes_back, make_root, remove_root),
        cmocka_unit_test_setup_teardown(a_container_runs_only_if_its_process_does, make_root,
                                        remove_root),
        cmocka_unit_test_setup_teardown(a_moved_data_directory_is_found, make_root, remove_root),
        cmocka_unit_test_setup_teardown(damaged_files_and_unsafe_names_are_skipped, make_root,
                                        remove_root),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
