/* SPDX-License-Identifier: Apache-2.0 */
/* Real containers with pod_options: their cgroups, shared namespaces, logs and limits. */
#include "tests/unit/runtime/container_fixture.h"

#include "runtime/common/internal.h"
#include "runtime/container/inspect/pod_log.h"
#include "runtime/container/inspect/stats.h"
#include "runtime/container/lifecycle/freeze.h"
#include "runtime/container/lifecycle/update.h"
#include "runtime/container/pid_holder.h"
#include "tests/unit/obstacle.h"

static char pod_group[96];
static const char *oci; /* NULL: the default OCI runtime */

static struct container_spec in_pod(void)
{
    snprintf(pod_group, sizeof(pod_group), "%s-pods/pod1", cgroup_parent);
    return (struct container_spec){.pod = {.enabled = true, .cgroup_parent = pod_group}};
}

static void start(const char *id, const char *script, const struct container_spec *spec)
{
    create(id, script, spec);
    assert_ok(container_start(rt, id, 1, &err));
}

/* Run @script to its end, and compare its output. */
static void expect(const char *script, const struct container_spec *spec, const char *want)
{
    start("once", script, spec);
    wait_end("once");
    cleanup_free char *text = log_text("once");
    assert_ok(container_remove(rt, "once", &err));
    assert_string_equal(text, want);
}

static struct container_stats stats_of(const char *id)
{
    struct container_stats stats;
    assert_ok(container_stats(rt, id, &stats, &err));
    return stats;
}

static struct container_stats stats_of_group(const char *group)
{
    struct container_stats stats = {0};
    stats_read_group(rt, group, &stats);
    return stats;
}

static void limit_pod(const char *bytes)
{
    const bool v2 = rt->cgroup_mode == CGROUP_V2;
    assert_ok(cgroup_make(rt, pod_group, &err));
    cleanup_free char *limit =
        cgroup_file(rt, "memory", pod_group, v2 ? "memory.max" : "memory.limit_in_bytes");
    cleanup_free char *swap = cgroup_file(rt, "memory", pod_group,
                                          v2 ? "memory.swap.max" : "memory.memsw.limit_in_bytes");
    assert_ok(file_write_kernel(limit, bytes, &err));
    file_write_kernel(swap, v2 ? "0" : bytes, NULL);
}

static int clean_up(void **unused)
{
    (void)unused;
    char **ids = NULL;
    assert_ok(container_list(rt, &ids, &err));
    for (char **id = ids; *id; id++)
        assert_ok(container_remove(rt, *id, &err));
    image_strings_free(ids);
    cleanup_free char *holder = str_printf("%s/holder", root);
    cleanup_free char *pods = str_printf("%s-pods", cgroup_parent);
    assert_ok(pid_holder_stop(holder, &err));
    return cgroup_clear(rt, pods, 10000, &err);
}

static void everything_follows_the_cgroup_parent(void **unused)
{
    (void)unused;
    struct container_spec spec = in_pod();
    spec.pod.cgroup_name = "long-name";
    spec.pod.cpu_quota_us = 25000;
    spec.pod.cpu_period_us = 50000;
    spec.pod.hugepages = &(struct hugepage_limit){.page_size = "2MB"};
    spec.pod.hugepages_n = 1;
    spec.memory_bytes = spec.options.memswap_bytes = 64 << 20;
    spec.options.oom_score_adj = -997;
    start("a", "echo up; exec sleep 600", &spec);
    wait_log("a", "up");
    cleanup_free char *group = str_printf("%s/long-name", pod_group);
    assert_true(cgroup_contains(group, state_of("a").pid));
    struct container_stats stats = stats_of("a");
    assert_int_equal(stats.cpu_limit_milli, 500);
    assert_int_equal(stats.memory_limit_bytes, 64 << 20);
    assert_int_equal(stats.pids_limit, 0);
    assert_true(stats.page_faults > 0);
    assert_true(stats_of_group(pod_group).memory_bytes > 0);

    spec.pod.cpu_period_us = 200000;
    spec.memory_bytes = spec.options.memswap_bytes = 96 << 20;
    assert_ok(container_update(rt, "a",
                               CONTAINER_UPDATE_CPU | CONTAINER_UPDATE_MEMORY |
                                   CONTAINER_UPDATE_MEMSWAP | CONTAINER_UPDATE_PIDS |
                                   CONTAINER_UPDATE_HUGEPAGES,
                               &spec, &err));
    stats = stats_of_group(group);
    assert_int_equal(stats.cpu_limit_milli, 125);
    assert_int_equal(stats.memory_limit_bytes, 96 << 20);
    assert_int_equal(stats.pids_limit, 0);

    assert_ok(container_pause(rt, "a", &err));
    assert_true(freeze_is_on(rt, group));
    assert_ok(container_remove(rt, "a", &err));
    run_command("test -z \"$(find /sys/fs/cgroup -path '*%s' 2>/dev/null)\"", group);
    run_command("test -n \"$(find /sys/fs/cgroup -path '*%s' 2>/dev/null)\"", pod_group);
}

static void the_pods_limit_kills_and_that_is_reported(void **unused)
{
    (void)unused;
    const struct container_spec spec = in_pod();
    limit_pod("16777216");
    start("a", "exec dd if=/dev/zero of=/dev/null bs=64M count=1", &spec);
    runtime_close(rt);
    rt = open_runtime(oci);
    const struct container_state state = wait_end("a");
    assert_int_equal(state.exit_code, 137);
    assert_true(state.oom_killed);
}

static void a_kill_during_the_start_is_reported(void **unused)
{
    (void)unused;
    struct container_spec spec = in_pod();
    limit_pod("65536");
    create("a", "exec sleep 600", &spec);
    container_start(rt, "a", 1, &err);
    struct container_state state = wait_end("a");
    if (!state.oom_killed || state.exit_code != 137)
        fail_msg("exit code %d: %s", state.exit_code, err.msg);
}

static void containers_share_the_pods_namespaces(void **unused)
{
    (void)unused;
    struct container_spec spec = in_pod();
    cleanup_free char *holder = str_printf("%s/holder", root);
    spec.hostname = "pod-1";
    start("a", "exec sleep 600", &spec);
    const int pid = (int)state_of("a").pid;
    cleanup_free char *ipc = str_printf("/proc/%d/ns/ipc", pid);
    cleanup_free char *uts = str_printf("/proc/%d/ns/uts", pid);
    cleanup_free char *shm = str_printf("%s/shm", root);
    const struct pid_holder_namespaces namespaces = {.ipc = ipc, .uts = uts};
    assert_ok(pid_holder_start(rt, holder, &namespaces, &err));
    assert_int_equal(pid_holder_start(rt, holder, &namespaces, &err), ERR_EXISTS);
    const int held = (int)pid_holder_pid(holder);
    run_command("cd /proc/%d && test \"$(ls root/ fd | xargs)\" = 'fd: root/: pause' && "
                "grep -q '^Uid:.65535' status && grep -q '^CapPrm:.0*$' status && "
                "test $(grep -c ' ro,' mounts) = 2 && test $(wc -l <mounts) = 2",
                held);
    run_command("mkdir -p %s && echo shared >%s/file && "
                "for n in %s %s /proc/%d/ns/pid; do readlink $n; done >%s/want",
                shm, shm, ipc, uts, held, shm);
    spec.pod.ipc_namespace = ipc;
    spec.pod.uts_namespace = uts;
    spec.pod.shm_dir = shm;
    spec.pod.pid_holder = holder;
    expect("for n in ipc uts pid; do readlink /proc/self/ns/$n; done | cmp - /dev/shm/want; "
           "cat /dev/shm/file /proc/1/comm; hostname; kill 1",
           &spec, "shared\npause\npod-1\n");

    start("b", "(true &); (sleep 601 &); echo up; exec sleep 602", &spec);
    start("c", "(setsid sleep 603 &); echo up; exec sleep 604", &spec);
    wait_log("b", "up");
    wait_log("c", "up");
    assert_ok(container_signal(rt, "c", SIGTERM, &err));
    assert_int_equal(wait_end("c").exit_code, 143);
    cleanup_free char *group = container_group(rt, "c");
    assert_int_equal(cgroup_kill(rt, group, 0), 0);
    expect("until test $(ps -o args | grep -c '^sleep 60[12]') = 2; do sleep .01; done; "
           "ps -o args | grep -c '^sleep 60'; ps -o ppid,stat | grep -c '^ *1 Z'",
           &spec, "2\n0\n");

    assert_ok(pid_holder_stop(holder, &err));
    assert_int_equal(pid_holder_pid(holder), 0);
    assert_int_equal(wait_end("b").exit_code, 137);
    assert_int_equal(state_of("a").status, CONTAINER_RUNNING);
    assert_int_equal(container_start(rt, "b", 2, &err), ERR_FAILED);
}

/* Append the text of @path to @lines. True if it ends with a whole line. */
static bool read_lines(const char *path, struct buf *lines)
{
    cleanup_buf struct buf raw = BUF_INIT;
    char tag = 'F';
    assert_ok(file_read(path, 64 << 20, &raw, &err));
    for (char *rest = raw.data, *line; (line = strsep(&rest, "\n")) && *line;) {
        const char *text = strchr(strchr(line, ' ') + 1, ' ') + 3;
        tag = text[-2];
        buf_printf(lines, "%s%s", text, tag == 'F' ? "\n" : "");
    }
    return tag == 'F';
}

static void the_log_is_reopened_between_lines(void **unused)
{
    enum {
        ROTATIONS = 8,
        WIDTH = 20000, /* more than one record holds */
    };
    (void)unused;
    struct container_spec spec = in_pod();
    cleanup_free char *log = str_printf("%s/logs/pod/0.log", root);
    spec.pod.log_path = log;
    spec.options.logging.options = &(struct pair){"max-size", "4096"};
    spec.options.logging.options_n = 1;
    start("a",
          "i=0; until test -e /stop; do printf '%020000d\\n' $i; "
          "i=$((i+1)); usleep 2000; done",
          &spec);
    cleanup_buf struct buf lines = BUF_INIT;
    cleanup_free char *old = str_printf("%s.old", log);
    for (int i = 0; i < ROTATIONS; i++) {
        for (struct stat st = {0}; st.st_size == 0; pause_ms(1))
            assert_int_equal(stat(log, &st), 0);
        assert_int_equal(rename(log, old), 0);
        const int64_t asked_ms = clock_boot_ms();
        assert_ok(container_reopen_log(rt, "a", &err));
        const bool timed_out = clock_boot_ms() - asked_ms >= 900; /* on a very busy machine */
        assert_true(read_lines(old, &lines) || timed_out);
    }
    run_command("mv %s/logs %s/moved", root, root);
    assert_int_equal(container_reopen_log(rt, "a", &err), ERR_IO);
    run_command("mv %s/moved %s/logs", root, root);
    run_command("touch /proc/%d/root/stop", (int)state_of("a").pid);
    wait_end("a");
    assert_true(read_lines(log, &lines));
    assert_true(lines.len > WIDTH);
    assert_int_equal(lines.len % (WIDTH + 1), 0);
    for (size_t i = 0; i < lines.len / (WIDTH + 1); i++)
        assert_int_equal(strtoul(lines.data + i * (WIDTH + 1), NULL, 10), i);
    unlink(log);
    assert_int_equal(container_reopen_log(rt, "a", &err), ERR_NOTFOUND);
    assert_false(file_exists(log));
}

static void a_line_that_never_ends_does_not_hold_up_a_reopen(void **unused)
{
    (void)unused;
    struct container_spec spec = in_pod();
    cleanup_free char *log = str_printf("%s/endless.log", root);
    spec.pod.log_path = log;
    start("a", "printf %020000d 0; exec sleep 600", &spec);
    for (struct stat st = {0}; st.st_size == 0; pause_ms(1))
        assert_int_equal(stat(log, &st), 0);
    unlink(log);
    assert_ok(container_reopen_log(rt, "a", &err));
    assert_true(file_exists(log));
}

static void paths_and_groups_are_the_callers(void **unused)
{
    (void)unused;
    struct container_spec spec = in_pod();
    expect("grep -c ' /proc/sys proc ro' /proc/mounts", &spec, "1\n");
    spec.pod.masked_paths = (char *[]){"/proc/version"};
    spec.pod.readonly_paths = (char *[]){"/tmp"};
    spec.pod.masked_paths_n = spec.pod.readonly_paths_n = 1;
    expect(
        "wc -c </proc/version; touch /tmp/x 2>/dev/null || echo ro; grep -c /proc/sys /proc/mounts",
        &spec, "0\nro\n0\n");

    spec.user = "web:5";
    spec.options.group_add = (char *[]){"7"};
    spec.options.group_add_n = 1;
    for (int strict = 0; strict < 2; strict++) {
        spec.pod.strict_groups = strict;
        create("a", "id -G", &spec);
        run_command("cd %s/data/containers/a/upper && mkdir etc && echo logs:x:9:web >etc/group",
                    root);
        assert_ok(container_start(rt, "a", 1, &err));
        wait_end("a");
        cleanup_free char *text = log_text("a");
        assert_string_equal(text, strict ? "5 7\n" : "5 7 9\n");
        assert_ok(container_remove(rt, "a", &err));
    }
}

static void bad_options_are_refused(void **unused)
{
    (void)unused;
    const struct pod_options bad[] = {
        {.cgroup_parent = "kubepods.slice"},
        {.cgroup_parent = "/a/../b"},
        {.cgroup_parent = "/a", .cgroup_name = ".."},
        {.log_path = "0.log"},
        {.masked_paths = (char *[]){"proc"}, .masked_paths_n = 1},
        {.cpu_quota_us = 10},
        {.cpu_period_us = -1},
        {.cpuset_mems = "x"},
        {.hugepages = &(struct hugepage_limit){.page_size = "../2MB"}, .hugepages_n = 1},
        {.unified = &(struct pair){"../memory.max", "1"}, .unified_n = 1},
        {.unified = &(struct pair){"cgroup.procs", "1"}, .unified_n = 1},
    };
    for (size_t i = 0; i < ARRAY_SIZE(bad); i++) {
        struct container_spec spec = {.id = "a", .image = "busybox", .pod = bad[i]};
        spec.pod.enabled = true;
        if (container_create(rt, &spec, &err) != ERR_INVALID)
            fail_msg("case %zu was accepted", i);
    }
}

/* So release 0.9.0 reads it as before. */
static void other_containers_store_nothing_of_it(void **unused)
{
    (void)unused;
    create("a", "true", NULL);
    run_command("cd %s/data/containers/a && ! grep pod spec.json && test ! -L " CONTAINER_POD_LINK,
                root);
}

static int set_up_runc(void **state)
{
    set_up(state);
    runtime_close(rt);
    oci = "runc";
    rt = open_runtime(oci);
    print_message("again with %s\n", runtime_oci_version(rt));
    return 0;
}

#define TEST(name) cmocka_unit_test_teardown(name, clean_up)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(everything_follows_the_cgroup_parent),
        TEST(the_pods_limit_kills_and_that_is_reported),
        TEST(a_kill_during_the_start_is_reported),
        TEST(containers_share_the_pods_namespaces),
        TEST(the_log_is_reopened_between_lines),
        TEST(a_line_that_never_ends_does_not_hold_up_a_reopen),
        TEST(paths_and_groups_are_the_callers),
        TEST(bad_options_are_refused),
        TEST(other_containers_store_nothing_of_it),
    };
    if (obstacle_reported())
        return 0;
    find_programs();
    int failed = cmocka_run_group_tests(tests, set_up, tear_down);
    if (system("command -v runc >/dev/null") == 0)
        failed += cmocka_run_group_tests(tests, set_up_runc, tear_down);
    return failed;
}
