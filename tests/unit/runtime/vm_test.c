/* SPDX-License-Identifier: Apache-2.0 */
/* The host's side of a virtual machine, with the test as a guest that keeps or breaks the rules. */
#include "base/fs/file.h"
#include "runtime/container/inspect/processes.h"
#include "runtime/container/oci/vm_guest.h"
#include "runtime/vm/vm.h"
#include "runtime/vm/vm_mux.h"

#include <pthread.h>
#include <setjmp.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <cmocka.h>

struct host {
    char dir[32];
    int listener, line, guest;
    pthread_t thread;
    bool sound;
};

static void *run_mux(void *arg)
{
    struct host *h = arg;
    h->sound = vm_mux(h->line, h->listener, NULL);
    shutdown(h->line, SHUT_RDWR);
    return NULL;
}

static void host_start(struct host *h, void *(*run)(void *))
{
    struct sockaddr_un at = {.sun_family = AF_UNIX};
    int ends[2];
    check(socketpair(AF_UNIX, SOCK_STREAM, 0, ends) == 0);
    *h = (struct host){.dir = "/tmp/wherry-vm.XXXXXX",
                       .listener = socket(AF_UNIX, SOCK_STREAM, 0),
                       .line = ends[0],
                       .guest = ends[1]};
    check(mkdtemp(h->dir));
    snprintf(at.sun_path, sizeof(at.sun_path), "%s/" VM_SOCKET, h->dir);
    check(bind(h->listener, (struct sockaddr *)&at, sizeof(at)) == 0 &&
          listen(h->listener, 8) == 0);
    check(pthread_create(&h->thread, NULL, run, h) == 0);
}

/* Returns whether the mux found the guest sound. */
static bool host_end(struct host *h)
{
    shutdown(h->guest, SHUT_WR);
    pthread_join(h->thread, NULL);
    close(h->guest);
    close(h->line);
    close(h->listener);
    file_remove_tree(h->dir, NULL);
    return h->sound;
}

static struct mux_head hear(const struct host *h, enum mux_kind kind)
{
    struct mux_head head;
    char data[MUX_DATA_MAX];
    assert_int_equal(recv(h->guest, &head, sizeof(head), MSG_WAITALL), sizeof(head));
    assert_int_equal(head.kind, kind);
    if (kind == MUX_DATA)
        assert_int_equal(recv(h->guest, data, head.len, MSG_WAITALL), head.len);
    return head;
}

static bool say(const struct host *h, struct mux_head head)
{
    static const char zeros[MUX_DATA_MAX];
    size_t len = head.kind == MUX_DATA && head.len <= MUX_DATA_MAX ? head.len : 0;
    return send(h->guest, &head, sizeof(head), MSG_NOSIGNAL) > 0 &&
           send(h->guest, zeros, len, MSG_NOSIGNAL) >= 0;
}

static void test_a_full_stream_holds_up_no_other(void **state)
{
    (void)state;
    static char data[MUX_WINDOW + 1];
    struct host h;
    host_start(&h, run_mux);
    cleanup_close int full = vm_connect(h.dir);
    uint32_t first = hear(&h, MUX_OPEN).stream;
    assert_int_equal(fd_write_all(full, data, sizeof(data)), 0);
    for (size_t got = 0; got < MUX_WINDOW;)
        got += hear(&h, MUX_DATA).len;

    cleanup_close int other = vm_connect(h.dir);
    uint32_t second = hear(&h, MUX_OPEN).stream;
    say(&h, (struct mux_head){MUX_DATA, second, 5});
    say(&h, (struct mux_head){MUX_CLOSE, second, 0});
    assert_int_equal(recv(other, data, 100, MSG_WAITALL), 5);

    close(steal_fd(&full));
    say(&h, (struct mux_head){MUX_CREDIT, first, 100});
    assert_int_equal(hear(&h, MUX_DATA).len, 1);
    hear(&h, MUX_END);
    hear(&h, MUX_CLOSE);
    assert_true(host_end(&h));
}

static void test_a_guest_that_breaks_the_protocol_is_cut_off(void **state)
{
    (void)state;
    static const struct mux_head wrong[] = {
        {MUX_OPEN, 7, 0},
        {99, 1, 0},
        {MUX_DATA, 1, UINT32_MAX},
        {MUX_CREDIT, 1, UINT32_MAX},
        {MUX_DATA, 1, MUX_DATA_MAX}, /* beyond the window, in the end */
    };
    for (size_t i = 0; i < ARRAY_SIZE(wrong); i++) {
        struct host h;
        host_start(&h, run_mux);
        cleanup_close int fd = vm_connect(h.dir);
        assert_true(fd >= 0);
        assert_int_equal(hear(&h, MUX_OPEN).stream, 1);
        for (int k = 0; k < 1000 && say(&h, wrong[i]); k++)
            ;
        assert_false(host_end(&h));
    }
}

static void test_frames_are_bounded(void **state)
{
    (void)state;
    cleanup_frame struct vm_frame f = {0};
    int ends[2];
    check(socketpair(AF_UNIX, SOCK_STREAM, 0, ends) == 0);
    assert_false(vm_frame_read(ends[0], 4, 1, &f));
    vm_frame_send(ends[1], VM_OUTPUT, 2, "four", 4);
    vm_frame_send(ends[1], VM_OUTPUT, 2, "five!", 5);
    assert_true(vm_frame_read(ends[0], 4, 0, &f));
    assert_string_equal(f.data.data, "four");
    assert_false(vm_frame_read(ends[0], 4, 0, &f));
    close(ends[0]);
    close(ends[1]);
}

#define STAT(rss) "7 (a\033b) S 1 0 0 0 0 0 0 0 0 0 1 1 0 0 0 0 1 0 5 0 " rss

static void *list_nonsense(void *arg)
{
    static const char good[] = STAT("3") "\0\nUid:\t5\n", huge[] = STAT("9223372036854775807") "\0";
    cleanup_frame struct vm_frame f = {0};
    cleanup_close int fd = accept(((struct host *)arg)->listener, NULL, NULL);
    check(vm_frame_read(fd, 0, 0, &f));
    vm_frame_send(fd, VM_PROCESS, 0, huge, sizeof(huge));
    for (size_t len = 0; len <= sizeof(good); len++)
        vm_frame_send(fd, VM_PROCESS, UINT32_MAX, good, len);
    while (vm_frame_send(fd, VM_TAKEN, 0, NULL, 0))
        ;
    return NULL;
}

static void test_an_endless_list_of_broken_processes(void **state)
{
    (void)state;
    struct host h;
    struct container_process *list;
    size_t n;
    host_start(&h, list_nonsense);
    check(vm_guest_processes(h.dir, -1, &list, &n, NULL) == 0);
    assert_int_equal(n, 1);
    assert_string_equal(list[0].command, "[a?b]");
    assert_string_equal(list[0].user, "5");
    container_processes_free(list, n);
    host_end(&h);
}

static void test_the_jail_gets_nothing_of_the_program(void **state)
{
    (void)state;
    json_auto_t *config = oci_json_parse(
        "{\"process\":{\"args\":[\"theirs\"],\"env\":[\"LD_PRELOAD=theirs\"],"
        "\"rlimits\":[{\"hard\":18446744073709551615}]},\"root\":{\"path\":\"/host/root\"},"
        "\"annotations\":{\"theirs\":\"\"},"
        "\"mounts\":[{\"type\":\"bind\",\"source\":\"/host/v\",\"destination\":\"/theirs\"}],"
        "\"linux\":{\"sysctl\":{\"theirs\":\"1\"},\"cgroupsPath\":\"/host/g\","
        "\"resources\":{\"memory\":{\"limit\":67108864,\"swap\":67108864}}}}");
    json_auto_t *jail = vm_jail_config(config, &(struct vm_jail){"/r", "/s", "/k", "/p", false});
    json_auto_t *machine = vm_machine_config(config, &(struct vm_host){"c", "q", "v", false});
    cleanup_free char *outside = oci_json_text(jail), *inside = oci_json_text(machine);
    assert_null(strstr(outside, "theirs"));
    assert_null(strstr(outside, "/dev/kvm"));
    assert_null(strstr(inside, "/host"));
    assert_non_null(strstr(inside, "\"hard\":18446744073709551615"));
    assert_int_equal(json_integer_value(oci_json_at(machine, "mib")), 146);
    assert_int_equal(json_integer_value(oci_json_at(jail, "linux.resources.memory.swap")),
                     274 << 20);
}

static void test_a_container_that_joins_shares_the_pods_part_of_the_guest(void **state)
{
    (void)state;
    json_auto_t *config = oci_json_parse(
        "{\"process\":{},\"root\":{\"path\":\"/host/root\"},"
        "\"mounts\":[{\"type\":\"tmpfs\",\"source\":\"shm\",\"destination\":\"/dev/shm\"},"
        "{\"type\":\"bind\",\"source\":\"/host/v\",\"destination\":\"/v\"}],"
        "\"linux\":{\"namespaces\":[{\"type\":\"network\",\"path\":\"/host/net\"}],"
        "\"resources\":{\"cpu\":{\"quota\":5000,\"cpus\":\"7\"}}}}");
    static const char *const parts[] = {"\"/share/joined/c1/root\"",
                                        "\"/share/joined/c1/1\"",
                                        "\"/c1\"",
                                        "/proc/1/ns/ipc",
                                        GUEST_SHM,
                                        GUEST_PID_NAMESPACE,
                                        "5000"};
    json_auto_t *machine = vm_joining_config(config, "c1");
    cleanup_free char *inside = oci_json_text(machine);
    for (size_t i = 0; i < ARRAY_SIZE(parts); i++)
        assert_non_null(strstr(inside, parts[i]));
    assert_null(strstr(inside, "/host"));
    assert_null(strstr(inside, "cpus")); /* the guest's CPUs have other numbers */
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_full_stream_holds_up_no_other),
        cmocka_unit_test(test_a_guest_that_breaks_the_protocol_is_cut_off),
        cmocka_unit_test(test_frames_are_bounded),
        cmocka_unit_test(test_an_endless_list_of_broken_processes),
        cmocka_unit_test(test_the_jail_gets_nothing_of_the_program),
        cmocka_unit_test(test_a_container_that_joins_shares_the_pods_part_of_the_guest),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
