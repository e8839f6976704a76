/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Files copied into and out of containers that run: they are the container's, wherever its first
 * process is. Needs root, busybox and crun, else it skips.
 */
#include "runtime/files/copy.h"
#include "runtime/net/network.h"
#include "tests/unit/runtime/runtime_lab.h"

#include <fcntl.h>
#include <signal.h>

/* Runtimes that have crun's words, but start a process of this machine: with the container's root
 * among its mounts, and without. */
#define MONITOR(name, before)                                                                      \
    "printf '#!/bin/sh\\n"                                                                         \
    "case \"$*\" in *--detach*) ;; *) exec crun \"$@\" ;; esac\\n"                                 \
    "while [ \"$1\" ]; do case $1 in --pid-file) pid=$2 ;; --bundle) bundle=$2 ;; esac; shift; "   \
    "done\\n" before "sleep 100 &\\necho $! >\"$pid\"\\n' >" name " && chmod 755 " name

static int set_up(void **unused)
{
    (void)unused;
    struct runtime_config config = lab_config();
    lab_command("mkdir -p %s && cd %s && " MONITOR("seen", "") " && " MONITOR(
                    "unseen", "umount -l \"$bundle/rootfs\"\\n"),
                lab_root, lab_root);
    cleanup_free char *seen = str_printf("seen=%s/seen", lab_root);
    cleanup_free char *unseen = str_printf("unseen=%s/unseen", lab_root);
    const char *more[] = {seen, unseen, NULL};
    config.oci_runtime = "crun";
    config.oci_runtimes = more;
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

static void begin(struct container_spec spec, const char *script)
{
    char *argv[] = {"/bin/sh", "-c", (char *)(uintptr_t)script};
    spec.image = "busybox";
    spec.command = argv;
    spec.command_n = ARRAY_SIZE(argv);
    spec.command_set = true;
    assert_ok(container_create(lab_rt, &spec, &err));
    assert_ok(container_start(lab_rt, spec.id, 1, &err));
}

/* Copy a file of ours there and back, and a file of the image out. */
static void check_copies(const char *id)
{
    cleanup_free char *archive = str_printf("%s/in.tar", lab_root);
    cleanup_free char *back = str_printf("%s/out.tar", lab_root);
    lab_command("cd %s && echo for %s >note-%s && tar --owner=33 --group=33 -cf in.tar note-%s",
                lab_root, id, id, id);
    cleanup_close int in = open(archive, O_RDONLY | O_CLOEXEC);
    assert_ok(container_copy_in(lab_rt, id, "/tmp", in, true, NULL, NULL, &err));
    lab_command("cd %s && ! [ -e /tmp/note-%s ] && "
                "grep -q 'for %s' data/containers/%s/upper/tmp/note-%s && "
                "test $(stat -c %%u:%%g data/containers/%s/upper/tmp/note-%s) = 33:33",
                lab_root, id, id, id, id, id, id);
    static const char *const paths[] = {"/tmp", "/etc/passwd"};
    for (size_t i = 0; i < ARRAY_SIZE(paths); i++) {
        cleanup_close int out = open(back, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
        assert_ok(container_copy_out(lab_rt, id, paths[i], out, 16 << 20, NULL, NULL, &err));
        if (i == 0)
            lab_command("tar --numeric-owner -tvf %s | grep -q ' 33/33 .* tmp/note-%s'", back, id);
        else
            lab_command("tar -xOf %s passwd | grep -qx web:x:1000:1000::/home/web:/bin/sh", back);
    }
}

static void test_a_process_with_the_root_of_this_machine(void **unused)
{
    (void)unused;
    begin((struct container_spec){.id = "seen", .options = {.runtime = "seen"}}, "");
    check_copies("seen");
    assert_ok(container_signal(lab_rt, "seen", SIGKILL, &err));
    lab_wait_end("seen");
}

static void test_a_root_that_is_out_of_reach(void **unused)
{
    (void)unused;
    begin((struct container_spec){.id = "unseen", .options = {.runtime = "unseen"}}, "");
    struct container_file file;
    assert_int_equal(container_look(lab_rt, "unseen", "/etc/passwd", &file, &err), ERR_UNSUPPORTED);
    assert_non_null(strstr(err.msg, "while it is running: its OCI runtime hides them"));
    assert_ok(container_signal(lab_rt, "unseen", SIGKILL, &err));
    lab_wait_end("unseen");
    check_copies("unseen");
}

static void test_a_program_that_takes_another_root(void **unused)
{
    (void)unused;
    begin((struct container_spec){.id = "jail"},
          "mkdir -p /srv/jail/bin && cp /bin/busybox /srv/jail/bin/ && "
          "exec chroot /srv/jail /bin/busybox sh -c ': >/entered; exec /bin/busybox sleep 1000'");
    struct container_file file = {0};
    for (int i = 0; i < 3000 && strcmp(file.kind, "file") != 0; i++) {
        usleep(10000);
        assert_ok(container_look(lab_rt, "jail", "/srv/jail/entered", &file, &err));
    }
    assert_string_equal(file.kind, "file");
    check_copies("jail");
    assert_ok(container_remove(lab_rt, "jail", &err));
}

/* In a user namespace files belong to whom the container sees, on every way. */
static void test_owners_in_a_user_namespace(void **unused)
{
    (void)unused;
    cleanup_free char *netns = str_printf("%s/run/netns/mapped", lab_root);
    assert_ok(network_netns_create(netns, &err));
    begin((struct container_spec){.id = "mapped", .netns = netns, .options = {.userns = "auto"}},
          "sleep 1000");
    check_copies("mapped");
    lab_command("cd %s && tar --owner=70000 --group=0 -cf in.tar note-mapped", lab_root);
    cleanup_free char *archive = str_printf("%s/in.tar", lab_root);
    cleanup_close int in = open(archive, O_RDONLY | O_CLOEXEC);
    assert_int_equal(container_copy_in(lab_rt, "mapped", "/tmp", in, true, NULL, NULL, &err),
                     ERR_INVALID);
    assert_non_null(strstr(err.msg, "70000:0"));
    assert_int_equal(lseek(in, 0, SEEK_SET), 0);
    assert_ok(container_copy_in(lab_rt, "mapped", "/root", in, false, NULL, NULL, &err));
    lab_command("test $(stat -c %%u %s/data/containers/mapped/upper/root/note-mapped) = 0",
                lab_root);
    assert_ok(container_remove(lab_rt, "mapped", &err));
    assert_ok(network_netns_remove(netns, &err));
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_process_with_the_root_of_this_machine),
        cmocka_unit_test(test_a_root_that_is_out_of_reach),
        cmocka_unit_test(test_a_program_that_takes_another_root),
        cmocka_unit_test(test_owners_in_a_user_namespace),
    };
    if (argc == 2)
        cmocka_set_test_filter(argv[1]);
    if (!lab_can_run() || access("/usr/bin/crun", X_OK) < 0)
        return 0;
    return cmocka_run_group_tests(tests, set_up, tear_down);
}
