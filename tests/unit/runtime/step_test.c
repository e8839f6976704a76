/* SPDX-License-Identifier: Apache-2.0 */
/* Steps before a container's program, and the owner of a mounted directory. */
#include "container_fixture.h"

#include "base/base.h"
#include "runtime/container/lifecycle/init_step.h"
#include "runtime/container/lifecycle/state.h"
#include "runtime/container/mounts/mount_owner.h"
#include "runtime/container/mounts/scratch.h"
#include "tests/unit/obstacle.h"

static void start_step(const char *id, int64_t run, int64_t step, const char *script,
                       struct container_mount *mount)
{
    char *argv[] = {"/bin/sh", "-c", (char *)script};
    const struct container_spec spec = {.id = (char *)id,
                                        .image = "busybox",
                                        .command = argv,
                                        .command_n = ARRAY_SIZE(argv),
                                        .command_set = true,
                                        .mounts = mount,
                                        .mounts_n = mount ? 1 : 0};
    assert_ok(init_step_start(rt, id, run, step, &spec, &err));
}

static void reboot_machine(void)
{
    runtime_close(rt);
    run_command("rm -rf %s/run", root);
    rt = open_runtime(NULL);
}

/* The shim outlives the exit for a moment, to make it durable. */
static void wait_durable_exit(const char *id)
{
    assert_true(container_wait_shim(rt, id, 60000));
}

static void steps_share_a_run_and_a_log_but_no_files(void **unused)
{
    (void)unused;
    create("a", "echo main $(ls /tmp)", NULL);
    start_step("a", 1, 1, "touch /tmp/x; echo one", NULL);
    assert_int_equal(wait_end("a").steps_done, 1);
    start_step("a", 1, 2, "echo two $(ls /tmp); exit 3", NULL);
    struct container_state state = wait_end("a");
    assert_true(state.step == 2 && state.steps_done == 1 && state.exit_code == 3);
    assert_false(state.past_steps);
    assert_int_equal(container_start(rt, "a", 1, &err), ERR_INVALID);
    start_step("a", 2, 2, "echo again", NULL);
    assert_int_equal(wait_end("a").steps_done, 2);
    assert_ok(container_start(rt, "a", 2, &err));
    state = wait_end("a");
    assert_true(state.step == 0 && state.steps_done >= 2 && state.past_steps);
    cleanup_free char *log = log_text("a");
    assert_string_equal(log, "one\ntwo\nagain\nmain\n");
    assert_ok(container_remove(rt, "a", &err));
}

static void a_step_that_was_stopped_is_not_done(void **unused)
{
    struct container_stop stop;
    (void)unused;
    create("b", "true", &(struct container_spec){.stop_signal = "SIGUSR1"});
    start_step("b", 1, 1, "trap 'exit 0' TERM; echo up; sleep 999 & wait", NULL);
    wait_log("b", "up");
    assert_ok(container_stop(rt, "b", clock_boot_ms() + 60000, &stop, &err));
    const struct container_state state = wait_end("b");
    assert_true(state.exit_code == 0 && state.step == 1 && state.steps_done == 0);
    assert_ok(container_remove(rt, "b", &err));
}

/* Otherwise a job would count as complete without having run. */
static void after_a_reboot_the_exit_of_a_step_is_nobodys(void **unused)
{
    (void)unused;
    create("c", "exit 7", NULL);
    start_step("c", 1, 1, "true", NULL);
    wait_durable_exit("c");
    reboot_machine();
    struct container_state state = state_of("c");
    assert_true(state.status == CONTAINER_CREATED && state.steps_done == 0 && !state.past_steps);
    start_step("c", 2, 1, "true", NULL);
    wait_end("c");
    assert_ok(container_start(rt, "c", 2, &err));
    wait_durable_exit("c");
    reboot_machine();
    state = state_of("c");
    assert_true(state.exit_code == 7 && state.steps_done == 0 && state.past_steps);
    assert_ok(container_remove(rt, "c", &err));
}

static void a_volume_is_filled_before_the_first_step_and_not_after_it(void **unused)
{
    struct container_mount mounts[] = {{.target = "/etc", .fill = true},
                                       {.target = "/tmp", .fill = true, .uid = "5"}};
    (void)unused;
    assert_ok(volume_ensure(rt, "full", &mounts[0].source, &err));
    assert_ok(volume_ensure(rt, "empty", &mounts[1].source, &err));
    create("d", "stat -c %u /tmp", &(struct container_spec){.mounts = mounts, .mounts_n = 2});
    start_step("d", 1, 1, "ls /x/passwd",
               &(struct container_mount){.source = mounts[0].source, .target = "/x"});
    wait_end("d");
    start_step("d", 1, 2, "stat -c %u /tmp; chown 6 /tmp", &mounts[1]);
    wait_end("d");
    assert_ok(container_start(rt, "d", 1, &err));
    wait_end("d");
    cleanup_free char *log = log_text("d");
    assert_string_equal(log, "/x/passwd\n5\n6\n");
    assert_ok(container_remove(rt, "d", &err));
    free(mounts[0].source);
    free(mounts[1].source);
}

static void scratch_directories_go_with_their_container(void **unused)
{
    (void)unused;
    for (int memory = 0; memory <= 1; memory++) {
        cleanup_free char *path = scratch_path(rt, "e", "x", memory);
        create("e", "true", NULL);
        assert_ok(scratch_ensure(rt, "e", "x", memory, 0, &err));
        run_command("touch %s/kept", path);
        assert_ok(scratch_ensure(rt, "e", "x", memory, 0, &err));
        run_command("test -e %s/kept", path);
        assert_ok(container_remove(rt, "e", &err));
        assert_int_equal(scratch_ensure(rt, "e", "x", memory, 0, &err), ERR_NOTFOUND);
        assert_false(file_exists(path));
    }
}

static void an_owner_is_set_only_where_it_overrules_nobody(void **unused)
{
    static const struct {
        const char *before, *want;
    } cases[] = {
        {"true", "5:6:2770"},
        {"touch file", "5:6:2770"},
        {"chown 9 . && mkdir lost+found", "5:6:2770"},
        {"chown 9 . && chmod 700 . && touch PG_VERSION", "9:0:700"},
        {"chmod 750 . && touch file", "0:0:750"},
    };
    cleanup_free char *dir = str_printf("%s/owned", root);
    struct container_mount mount = {.source = dir, .uid = "5", .gid = "6", .mode = 02770};
    (void)unused;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        run_command("rm -rf %s && mkdir -m 755 %s && cd %s && %s", dir, dir, dir, cases[i].before);
        assert_ok(mount_owner_apply(&mount, strlen(root), false, &err));
        run_command("cd %s && test $(stat -c %%u:%%g:%%a .) = %s && test -z \"$(find . -mindepth 1 "
                    "! -uid 0)\"",
                    dir, cases[i].want);
    }
    run_command("rm -rf %s && mkdir -m 755 %s", dir, dir);
    mount.read_only = true;
    assert_ok(mount_owner_apply(&mount, strlen(root), false, &err));
    run_command("test $(stat -c %%u %s) = 0", dir);
}

static void an_owner_is_not_set_through_a_link(void **unused)
{
    cleanup_free char *source = str_printf("%s/link/sub", root);
    const struct container_mount mount = {.source = source, .uid = "5"};
    (void)unused;
    run_command("cd %s && mkdir -p other/sub && ln -s other link", root);
    assert_true(mount_owner_apply(&mount, strlen(root), false, &err) < 0);
    run_command("test $(stat -c %%u %s/other/sub) = 0", root);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(steps_share_a_run_and_a_log_but_no_files),
        cmocka_unit_test(a_step_that_was_stopped_is_not_done),
        cmocka_unit_test(after_a_reboot_the_exit_of_a_step_is_nobodys),
        cmocka_unit_test(a_volume_is_filled_before_the_first_step_and_not_after_it),
        cmocka_unit_test(scratch_directories_go_with_their_container),
        cmocka_unit_test(an_owner_is_set_only_where_it_overrules_nobody),
        cmocka_unit_test(an_owner_is_not_set_through_a_link),
    };
    if (obstacle_reported())
        return 0;
    find_programs();
    return cmocka_run_group_tests(tests, set_up, tear_down);
}
