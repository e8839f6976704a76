/* SPDX-License-Identifier: Apache-2.0 */
/* A subpath that another container replaces with a link never gets a host directory mounted. */
#include "runtime_lab.h"

#include "base/base.h"
#include "base/reason.h"
#include "runtime/container/lifecycle/init_step.h"
#include "runtime/container/mounts/scratch.h"
#include "runtime/files/copy.h"
#include "runtime/net/network.h"
#include "runtime/volume/volume.h"

#define SWAP "mv a a.old && ln -s %s/host a"

/* The OCI runtime first runs the script "race" if there is one: the last moment before it mounts.
 */
static int set_up(void **unused)
{
    (void)unused;
    struct runtime_config config = lab_config();
    lab_command("mkdir -p %s/host/b && cd %s && echo host >host/b/file && "
                "printf '#!/bin/sh\\n[ ! -e %s/race ] || { sh %s/race; rm %s/race; }\\n"
                "exec crun \"$@\"\\n' >crun && chmod 755 crun",
                lab_root, lab_root, lab_root, lab_root, lab_root);
    cleanup_free char *script = str_printf("%s/crun", lab_root);
    config.oci_runtime = script;
    assert_ok(runtime_open(&config, &lab_rt, &err));
    lab_load_image();
    return 0;
}

static int tear_down(void **unused)
{
    (void)unused;
    lab_release();
    return 0;
}

/* Returns the subpath a/b of @base, with a file in it. */
static char *fill(const char *base)
{
    lab_command("mkdir -p %s/a/b && echo ours >%s/a/b/file", base, base);
    return str_printf("%s/a/b", base);
}

static void assert_nothing_mounted(void)
{
    lab_command("! grep -F %s/run/containers /proc/self/mountinfo", lab_root);
}

static void check_race(const char *id, char *base, bool named)
{
    cleanup_free char *source = fill(base), *file = str_printf("%s/file", source);
    struct container_mount mounts[] = {
        {.source = source, .target = "/part", .base = named ? base : NULL},
        {.source = file, .target = "/file", .base = named ? base : NULL, .read_only = true}};
    lab_command("echo 'cd %s && " SWAP "' >%s/race", base, lab_root, lab_root);
    cleanup_free char *said = lab_run(id, (struct container_spec){.mounts = mounts, .mounts_n = 2},
                                      "cat /part/file /file");
    lab_command("test -L %s/a", base);
    assert_string_equal(said, "ours\nours\n");
    assert_nothing_mounted();

    struct container_file found;
    assert_int_equal(container_start(lab_rt, id, 2, &err), ERR_DENIED);
    assert_non_null(strstr(err.msg, "leads out of its volume"));
    assert_int_equal(container_look(lab_rt, id, "/part/file", &found, &err), ERR_DENIED);

    lab_command("cd %s && rm a && mv a.old a", base);
    assert_ok(container_start(lab_rt, id, 3, &err));
    lab_wait_end(id);
    cleanup_free char *again = lab_output(id, 3);
    assert_string_equal(again, "ours\nours\n");
    assert_ok(container_remove(lab_rt, id, &err));
    lab_command("test -e %s", file);
}

static void in_a_volume(void **unused)
{
    cleanup_free char *base = NULL;
    (void)unused;
    assert_ok(volume_ensure(lab_rt, "v", &base, &err));
    check_race("volume", base, false);
}

static void in_scratch_directories(void **unused)
{
    (void)unused;
    free(lab_run("owner", (struct container_spec){0}, "true"));
    for (int memory = 0; memory < 2; memory++) {
        cleanup_free char *base = scratch_path(lab_rt, "owner", "s", memory);
        assert_ok(scratch_ensure(lab_rt, "owner", "s", memory, 0, &err));
        check_race("sidecar", base, false);
    }
}

static void in_deployed_files_and_host_directories(void **unused)
{
    cleanup_free char *copy = str_printf("%s/data/files/key.1/data", lab_root);
    cleanup_free char *folder = str_printf("%s/project", lab_root);
    (void)unused;
    check_race("copy", copy, false);
    check_race("folder", folder, true);
}

static void in_a_step(void **unused)
{
    cleanup_free char *base = NULL;
    (void)unused;
    assert_ok(volume_ensure(lab_rt, "steps", &base, &err));
    cleanup_free char *source = fill(base);
    char *argv[] = {"cat", "/part/file"};
    struct container_mount mount = {.source = source, .target = "/part"};
    struct container_spec spec = {
        .id = "step", .image = "busybox", .command = argv, .command_n = 2, .command_set = true};
    assert_ok(container_create(lab_rt, &spec, &err));
    spec.mounts = &mount;
    spec.mounts_n = 1;
    lab_command("echo 'cd %s && " SWAP "' >%s/race", base, lab_root, lab_root);
    assert_ok(init_step_start(lab_rt, "step", 1, 1, &spec, &err));
    lab_wait_end("step");
    cleanup_free char *said = lab_output("step", 1);
    assert_string_equal(said, "ours\n");
    assert_int_equal(init_step_start(lab_rt, "step", 1, 2, &spec, &err), ERR_DENIED);
}

static void in_a_user_namespace(void **unused)
{
    cleanup_free char *base = NULL, *netns = str_printf("%s/run/netns/mapped", lab_root);
    (void)unused;
    assert_ok(volume_ensure(lab_rt, "mapped", &base, &err));
    assert_ok(network_netns_create(netns, &err));
    cleanup_free char *source = fill(base);
    struct container_mount mount = {.source = source, .target = "/part"};
    const struct container_spec spec = {
        .mounts = &mount, .mounts_n = 1, .netns = netns, .options = {.userns = "auto"}};
    cleanup_free char *said = lab_run("mapped", spec, "cat /part/file");
    assert_string_equal(said, "ours\n");
    lab_command("cd %s && " SWAP, base, lab_root);
    assert_int_equal(container_start(lab_rt, "mapped", 2, &err), ERR_DENIED);
}

/* At boot, the disk with the volumes may be mounted at any moment of a start. */
static void a_mounted_volume_that_is_covered(void **unused)
{
    cleanup_free char *path = NULL, *device = str_printf("%s/device", lab_root);
    const struct volume_mount bind = {.type = "none", .device = device, .options = "bind"};
    (void)unused;
    lab_command("cd %s && mkdir -p device disk/bound && echo ours >device/file", lab_root);
    assert_ok(volume_unmount_outdated(lab_rt, "bound", &bind, &err));
    assert_ok(volume_ensure(lab_rt, "bound", &path, &err));
    assert_ok(volume_mount(path, &bind, &err));
    struct container_mount mount = {.source = path, .target = "/data"};
    lab_command("cd %s && echo \"mount --bind $PWD/disk $PWD/data/volumes\" >race", lab_root);
    cleanup_free char *said = lab_run(
        "bound", (struct container_spec){.mounts = &mount, .mounts_n = 1}, "cat /data/file");
    assert_string_equal(said, "ours\n");

    lab_command("cd %s && mount --bind disk data/volumes", lab_root);
    const int covered = container_start(lab_rt, "bound", 2, &err);
    lab_command("umount %s/data/volumes", lab_root);
    assert_int_equal(covered, ERR_UNAVAILABLE);
    assert_int_equal(err.reason, REASON_STORAGE_MISSING);

    /* A plain volume of the same name is not expected to be mounted. */
    assert_ok(volume_remove(lab_rt, "bound", &err));
    lab_command("mkdir %s", path);
    assert_ok(container_start(lab_rt, "bound", 2, &err));
    lab_wait_end("bound");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(in_a_volume),
        cmocka_unit_test(in_scratch_directories),
        cmocka_unit_test(in_deployed_files_and_host_directories),
        cmocka_unit_test(in_a_step),
        cmocka_unit_test(in_a_user_namespace),
        cmocka_unit_test(a_mounted_volume_that_is_covered),
    };
    return lab_can_run() ? cmocka_run_group_tests(tests, set_up, tear_down) : 0;
}
