/* SPDX-License-Identifier: Apache-2.0 */
/* The pure parts of sandboxes and containers. Real ones run in tests/e2e/cri/. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/base.h"
#include "runtime/container/container.h"
#include "runtime/container/lifecycle/update.h"
#include "runtime/cri/container/container_config.h"
#include "runtime/cri/container/status.h"
#include "runtime/cri/pod/cri_pods.h"
#include "runtime/cri/pod/sandbox_config.h"
#include "runtime/cri/pod/sandbox_network.h"

static struct arena arena;
static struct err err;

static int tear_down(void **state)
{
    (void)state;
    arena_release(&arena);
    return 0;
}

static CRI(PodSandboxConfig) *new_pod(void)
{
    CRI(PodSandboxConfig) *config = CRI_NEW(&arena, PodSandboxConfig);
    sandbox_config_complete(&arena, config);
    config->metadata->name = config->metadata->namespace_ = config->metadata->uid = "a";
    return config;
}

static void sysctls_stay_inside_the_pods_namespaces(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {"net.core.somaxconn", "net/core/somaxconn"},
        {"net.ipv4.conf.eth0/7.rp_filter", "net/ipv4/conf/eth0.7/rp_filter"},
        {"net/ipv4/conf/eth0.7/rp_filter", "net/ipv4/conf/eth0.7/rp_filter"},
        {"kernel.shm_rmid_forced", "kernel/shm_rmid_forced"},
        {"fs.mqueue.msg_max", "fs/mqueue/msg_max"},
        {"kernel.panic", ""},
        {"vm.swappiness", ""},
        {"net/../kernel/panic", ""},
        {"net.//.kernel.panic", ""},
        {"", ""},
    };
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        cleanup_free char *file = sandbox_config_sysctl_file(cases[i][0]);
        assert_string_equal(str_or_empty(file), cases[i][1]);
    }
    CRI(PodSandboxConfig) *config = new_pod();
    CRI(NamespaceOption) *spaces = config->linux_->security_context->namespace_options;
    CRI_MAP_PUT(&arena, config->linux_, sysctls, "net.core.somaxconn", "1");
    spaces->ipc = CRI_MODE(NODE);
    assert_int_equal(sandbox_config_check(config, &err), 0);
    spaces->network = CRI_MODE(NODE);
    assert_int_equal(sandbox_config_check(config, &err), ERR_INVALID);
    spaces->network = CRI_MODE(POD);
    CRI_MAP_PUT(&arena, config->linux_, sysctls, "kernel.sem", "1");
    assert_int_equal(sandbox_config_check(config, &err), ERR_INVALID);
    assert_non_null(strstr(err.msg, "hostIPC"));
}

static void cgroup_parents(void **state)
{
    (void)state;
    static const struct {
        char *parent;
        int code;
    } cases[] = {{"", 0},
                 {"/kubepods/pod1", 0},
                 {"kubepods", ERR_INVALID},
                 {"/", ERR_INVALID},
                 {"/a/../..", ERR_INVALID},
                 {"kubepods-pod1.slice", 0},
                 {"/kubepods.slice/kubepods-pod1.slice", 0},
                 {"kubepods--pod1.slice", ERR_INVALID},
                 {"kubepods-.slice", ERR_INVALID},
                 {"-.slice", ERR_INVALID},
                 {"a:b.slice", ERR_INVALID}};
    CRI(PodSandboxConfig) *config = new_pod();
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        config->linux_->cgroup_parent = cases[i].parent;
        assert_int_equal(sandbox_config_check(config, &err), cases[i].code);
    }
}

static void dns_entries_cannot_add_lines(void **state)
{
    (void)state;
    CRI(PodSandboxConfig) *config = new_pod();
    CRI_SET(&arena, config->dns_config);
    CRI_APPEND(&arena, config->dns_config, searches, "a\nnameserver");
    assert_int_equal(sandbox_config_check(config, &err), ERR_INVALID);
}

static void classes_with_their_own_kernel_share_nothing_with_the_host(void **state)
{
    (void)state;
    CRI(PodSandboxConfig) *config = new_pod();
    CRI(NamespaceOption) *spaces = config->linux_->security_context->namespace_options;
    CRI(NamespaceMode) *const modes[] = {&spaces->network, &spaces->pid, &spaces->ipc};
    for (size_t i = 0; i < ARRAY_SIZE(modes); i++) {
        *modes[i] = CRI_MODE(NODE);
        assert_int_equal(sandbox_config_check_isolated(config, "vm", true, &err), ERR_UNSUPPORTED);
        *modes[i] = CRI_MODE(POD);
    }
    CRI_MAP_PUT(&arena, config->linux_, sysctls, "net.core.somaxconn", "1");
    assert_int_equal(sandbox_config_check_isolated(config, "vm", true, &err), 0);
    assert_int_equal(sandbox_config_check_isolated(config, "runsc", false, &err), ERR_UNSUPPORTED);
}

static void bandwidths(void **state)
{
    (void)state;
    static const struct {
        const char *text;
        int64_t bits;
    } cases[] = {{"1k", 1000}, {"10M", 10000000}, {"1.5Ki", 1536}, {"2e6", 2000000},
                 {"999", 0},   {"2P", 0},         {"-1M", 0},      {"0x1000", 0},
                 {"inf", 0},   {" 1M", 0},        {"1Mb", 0},      {"", 0}};
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        int64_t bits = 0;
        assert_int_equal(sandbox_network_bandwidth(cases[i].text, &bits), cases[i].bits != 0);
        assert_int_equal(bits, cases[i].bits);
    }
}

static void every_state_of_the_core_has_a_status(void **state)
{
    (void)state;
    static const struct {
        int64_t known_start_ms;
        struct container_state core;
        const char *wanted; /* state, start, finish, exit code and reason */
    } cases[] = {
        {0, {.status = CONTAINER_CREATED}, "0 0 0 0 "},
        {0, {.status = CONTAINER_RUNNING}, "0 0 0 0 "},
        {0, {.status = CONTAINER_RUNNING, .pid = 7, .started_ms = 1}, "1 1 0 0 "},
        {1, {.status = CONTAINER_EXITED, .finished_ms = 2}, "2 1 2 0 Completed"},
        {3, {.status = CONTAINER_EXITED, .finished_ms = 2}, "2 3 3 0 Completed"},
        {0, {.status = CONTAINER_EXITED, .finished_ms = 2, .exit_code = 1}, "2 2 2 1 Error"},
        {1, {.status = CONTAINER_EXITED, .finished_ms = 2, .exit_code = 127}, "2 1 2 127 Error"},
        {0,
         {.status = CONTAINER_EXITED, .finished_ms = 2, .exit_code = 127},
         "2 0 2 128 StartError"},
        {1,
         {.status = CONTAINER_EXITED, .finished_ms = 2, .exit_code = 137, .oom_killed = true},
         "2 1 2 137 OOMKilled"},
        {1, {.status = CONTAINER_SHIM_LOST}, "2 1 9 137 Error"},
        {0, {.status = CONTAINER_SHIM_LOST}, "2 0 9 128 StartError"},
        {1, {.status = CONTAINER_SHIM_LOST, .rebooted = true}, "2 1 9 255 Unknown"},
        {1, {.status = CONTAINER_CREATED}, "2 1 9 255 Unknown"},
    };
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct cri_container_status s = {.started_ms = cases[i].known_start_ms};
        status_advance(&s, &cases[i].core, 9);
        if (s.state == CRI_EXITED) /* which is final */
            status_advance(&s, &cases[2].core, 10);
        assert_string_equal(arena_printf(&arena, "%d %d %d %d %s", (int)s.state, (int)s.started_ms,
                                         (int)s.finished_ms, s.exit_code, s.reason),
                            cases[i].wanted);
    }
}

static void an_update_changes_only_what_it_sets(void **state)
{
    (void)state;
    CRI(LinuxContainerResources) *now = CRI_NEW(&arena, LinuxContainerResources);
    CRI(LinuxContainerResources) *change = CRI_NEW(&arena, LinuxContainerResources);
    now->cpu_quota = 5000;
    now->memory_limit_in_bytes = now->memory_swap_limit_in_bytes = 100;
    CRI_MAP_PUT(&arena, now, unified, "memory.high", "90");
    assert_int_equal(container_config_merge_resources(&arena, now, change), 0);
    change->memory_limit_in_bytes = 200;
    CRI_MAP_PUT(&arena, change, unified, "memory.high", "180");
    assert_int_equal(container_config_merge_resources(&arena, now, change),
                     CONTAINER_UPDATE_MEMORY | CONTAINER_UPDATE_MEMSWAP | CONTAINER_UPDATE_UNIFIED);
    assert_int_equal(now->cpu_quota, 5000);
    assert_int_equal(now->memory_swap_limit_in_bytes, 200);
    assert_int_equal(now->n_unified, 1);
    assert_string_equal(now->unified[0]->value, "180");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(sysctls_stay_inside_the_pods_namespaces),
        cmocka_unit_test(cgroup_parents),
        cmocka_unit_test(dns_entries_cannot_add_lines),
        cmocka_unit_test(classes_with_their_own_kernel_share_nothing_with_the_host),
        cmocka_unit_test(bandwidths),
        cmocka_unit_test(every_state_of_the_core_has_a_status),
        cmocka_unit_test(an_update_changes_only_what_it_sets),
    };
    return cmocka_run_group_tests(tests, NULL, tear_down);
}
