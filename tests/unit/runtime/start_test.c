/* SPDX-License-Identifier: Apache-2.0 */
/* What makes starts short: a trial that is remembered, a sealed crun, control groups kept warm. */
#include "tests/unit/runtime/runtime_lab.h"

#include "runtime/common/cgroup.h"
#include "runtime/common/cgroup_warmup.h"
#include "runtime/container/oci/oci.h"

#include <dirent.h>

/* Open the runtime with a script named crun, which notes each trial. How many there were so far. */
static size_t open_and_count(void)
{
    struct runtime_config config = lab_config();
    cleanup_free char *script = str_printf("%s/crun", lab_root);
    cleanup_free char *notes = str_printf("%s/trials", lab_root);
    cleanup_buf struct buf text = BUF_INIT;
    runtime_close(steal(&lab_rt));
    config.oci_runtime = script;
    assert_ok(runtime_open(&config, &lab_rt, &err));
    assert_ok(file_read(notes, 4096, &text, &err));
    return text.len;
}

static void write_script(const char *first_line)
{
    lab_config();
    lab_command("mkdir -p %s && cd %s && printf '#!/bin/sh\\n%s\\n"
                "case \"$*\" in *probe-*) echo >>%s/trials;; esac\\n"
                "exec crun \"$@\"\\n' >crun && chmod 755 crun",
                lab_root, lab_root, first_line, lab_root);
}

static void a_runtime_is_tried_again_only_when_it_has_changed(void **state)
{
    (void)state;
    write_script(":");
    size_t once = open_and_count();
    assert_true(once > 0);
    assert_int_equal(open_and_count(), once);
    /* What was found holds, and a script cannot be run as a sealed copy. */
    lab_load_image();
    cleanup_free char *said = lab_run("hello", (struct container_spec){0}, "echo hello");
    assert_string_equal(said, "hello\n");
    write_script(": another");
    assert_int_equal(open_and_count(), 2 * once);
    lab_command("sed -i 1s/^./x/ %s/run/tried-crun", lab_root); /* of another boot */
    assert_int_equal(open_and_count(), 3 * once);
    lab_release();
}

static void only_a_group_that_lists_us_is_ours(void **state)
{
    (void)state;
    char dir[] = "/tmp/wherry-warm-XXXXXX";
    char controllers[] = ",rw,cpu,cpuacct,";
    assert_non_null(mkdtemp(dir));
    lab_command("cd %s && mkdir ours other && printf '1\\n%d\\n' >ours/cgroup.procs && "
                "echo 1%d >other/cgroup.procs",
                dir, (int)getpid(), (int)getpid());
    const struct cgroup_mount v1 = {.path = dir, .controllers = controllers};
    const struct cgroup_mount v2 = {.path = dir, .controllers = controllers, .v2 = true};
    cleanup_free char *want = str_printf("%s/ours/cgroup.procs", dir);
    cleanup_free char *by_v1 =
        cgroup_warmup_own_procs(&v1, "0::/other\n3:pids:/\n2:cpu,cpuacct:/ours\n");
    cleanup_free char *by_v2 = cgroup_warmup_own_procs(&v2, "2:cpu,cpuacct:/other\n0::/ours\n");
    assert_string_equal(by_v1, want);
    assert_string_equal(by_v2, want);
    assert_null(cgroup_warmup_own_procs(&v2, "0::/other\n"));
    assert_null(cgroup_warmup_own_procs(&v2, "0::/gone\n"));
    assert_null(cgroup_warmup_own_procs(&v1, "0::/ours\nnonsense\n"));
    file_remove_tree(dir, &err);
}

static int count_threads(void)
{
    DIR *tasks = opendir("/proc/self/task");
    int n = 0;
    for (const struct dirent *entry; tasks && (entry = readdir(tasks));)
        n += entry->d_name[0] != '.';
    if (tasks)
        closedir(tasks);
    return n;
}

static void warming_ends_and_leaves_us_where_we_were(void **state)
{
    (void)state;
    struct runtime_config config = lab_config();
    cleanup_buf struct buf before = BUF_INIT, after = BUF_INIT;
    assert_ok(runtime_open(&config, &lab_rt, &err));
    while (!runtime_oci_all_tried(lab_rt))
        usleep(10000);
    int threads = count_threads();
    assert_ok(file_read("/proc/self/cgroup", 65536, &before, &err));
    bool warmed = false;
    for (int i = 0; i < 1000 && !warmed; i++) {
        threads = count_threads() < threads ? count_threads() : threads;
        cgroup_warmup_run(lab_rt);
        warmed = count_threads() > threads;
        usleep(warmed ? 0 : 50000);
    }
    assert_true(warmed);
    for (int i = 0; i < 6000 && count_threads() > threads; i++)
        usleep(10000);
    assert_true(count_threads() <= threads);
    assert_ok(file_read("/proc/self/cgroup", 65536, &after, &err));
    assert_string_equal(after.data, before.data);
    lab_release();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_runtime_is_tried_again_only_when_it_has_changed),
        cmocka_unit_test(only_a_group_that_lists_us_is_ours),
        cmocka_unit_test(warming_ends_and_leaves_us_where_we_were),
    };
    return lab_can_run() ? cmocka_run_group_tests(tests, NULL, NULL) : 0;
}
