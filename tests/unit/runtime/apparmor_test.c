/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Which AppArmor profile a container gets. tests/vm/server.sh tries the profile itself.
 */
#include "base/base.h"
#include "runtime/bundle/apparmor.h"
#include "runtime/bundle/container_spec.h"
#include "tests/unit/texts.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define MOUNT(from, to)                                                                            \
    .mounts = &(struct container_mount){.source = (from), .target = (to)}, .mounts_n = 1

static const struct apparmor_host usual = {.enabled = true};

static void assert_profile(struct container_spec spec, struct apparmor_host host, const char *want)
{
    assert_string_equal(apparmor_choose(&spec, &host) ?: "none", want);
}

static void test_ordinary_containers_get_the_default(void **state)
{
    const struct container_spec specs[] = {
        {0},
        {.options = {TEXTS(cap_add, "NET_ADMIN", "SYS_PTRACE"), .no_new_privileges = true}},
        {.options = {TEXTS(cap_add, "ALL"), TEXTS(cap_drop, "SYS_ADMIN")}},
        {.options = {.network_host = true, .ipc = "host", .userns = "auto", .seccomp = ""}},
        {MOUNT("/processed", "/system")},
    };
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(specs); i++)
        assert_profile(specs[i], usual, APPARMOR_DEFAULT);
}

static void test_the_default_takes_nothing_that_was_given(void **state)
{
    const struct container_spec specs[] = {
        {.options = {TEXTS(cap_add, "SYS_ADMIN")}},
        {.options = {TEXTS(cap_add, "ALL")}},
        {.options = {.seccomp = "unconfined"}},
        {.options = {.seccomp = "{}"}},
        {.options = {.pid = "host"}},
        {.pid_of = "t1"},
        {.pod = {.pid_holder = "/run/holder"}},
        {MOUNT("/sys", "/sys")},
        {MOUNT("/sys/class/gpio", "/sys/class/gpio")},
        {MOUNT("/proc/sys/net", "/proc/sys/net")},
        {MOUNT("/proc", "/host/proc")},
        {MOUNT("/", "/host")},
        {.options = {.tmpfs = &(struct tmpfs_spec){.target = "/sys/fs/pstore"}, .tmpfs_n = 1}},
    };
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(specs); i++)
        assert_profile(specs[i], usual, APPARMOR_PERMISSIVE);
    assert_profile((struct container_spec){.options = {.privileged = true}}, usual, "none");
}

static void test_some_nodes_and_runtimes_have_no_default(void **state)
{
    const struct container_spec plain = {0};
    (void)state;
    assert_profile(plain, (struct apparmor_host){0}, "none");
    assert_profile(plain, (struct apparmor_host){.enabled = true, .isolates = true}, "none");
    assert_profile(plain, (struct apparmor_host){.enabled = true, .has_own_seccomp = true},
                   APPARMOR_PERMISSIVE);
}

static void test_a_named_profile_wins(void **state)
{
    const struct container_spec docker = {.options = {.apparmor = "docker-default"}};
    (void)state;
    assert_profile((struct container_spec){.options = {.apparmor = "unconfined"}}, usual, "none");
    assert_profile((struct container_spec){.options = {.apparmor = "web", .privileged = true}},
                   usual, "web");
    assert_profile(docker, usual, APPARMOR_DEFAULT);
    assert_profile(docker, (struct apparmor_host){.enabled = true, .has_docker_profile = true},
                   "docker-default");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_ordinary_containers_get_the_default),
        cmocka_unit_test(test_the_default_takes_nothing_that_was_given),
        cmocka_unit_test(test_some_nodes_and_runtimes_have_no_default),
        cmocka_unit_test(test_a_named_profile_wins),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
