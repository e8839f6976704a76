/* SPDX-License-Identifier: Apache-2.0 */
/* The local socket and its client. */
#include "server_fixture.h"

#include "cluster/rpc/server_internal.h"

#include <errno.h>
#include <grp.h>
#include <poll.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <sys/wait.h>

enum {
    FEW = 64, /* a limit of connections that is cheap to reach */
};

static char *target(void)
{
    return str_printf("unix://%s", socket_path);
}

static struct client *open_client(void)
{
    struct err err;
    struct client *client;
    cleanup_free char *to = target();
    must(client_open(to, NULL, &client, &err));
    return client;
}

/* A bare connection to the socket. */
static int open_raw(void)
{
    struct sockaddr_un sa = {.sun_family = AF_UNIX};
    str_fill(sa.sun_path, sizeof(sa.sun_path), socket_path);
    int fd = socket(AF_UNIX, SOCK_STREAM, 0);
    assert_int_equal(connect(fd, (struct sockaddr *)&sa, sizeof(sa)), 0);
    struct timeval limit = {.tv_sec = 5};
    setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof(limit));
    return fd;
}

/* Newer libuv uses io_uring, and closing an earlier test's ring interrupts this thread later. */
static ssize_t receive(int fd, struct buf *in)
{
    return TEMP_FAILURE_RETRY(recv(fd, buf_reserve(in, 4096), 4096, 0));
}

static void round_trips(void **state)
{
    (void)state;
    struct client *client = open_client();
    check_echo(client, "echo", "hello");
    check_echo(client, "later", "hello again");
    assert_true(was_local);
    cleanup_free char *large = mem_alloc(1, 3000001);
    memset(large, 'x', 3000000);
    check_echo(client, "echo", large);
    client_close(client);
}

static void long_answers_come_in_parts(void **state)
{
    (void)state;
    struct client *client = open_client();
    check_long(client);
    client_close(client);
}

static int last_code(int fd);

static int code_of(const struct call *call)
{
    cleanup_buf struct buf frame = BUF_INIT;
    wire_put_frame(&call_type, call, &frame);
    int fd = open_raw();
    assert_int_equal(send(fd, frame.data, frame.len, 0), frame.len);
    shutdown(fd, SHUT_WR);
    return last_code(fd);
}

/* Release 0.8.0 does not know of parts; and nobody gets the rest of an answer that he did not begin
 * to read. */
static void parts_are_for_who_takes_them(void **state)
{
    (void)state;
    struct call call = {.version = WIRE_VERSION, .verb = (char[]){"long"}};
    assert_int_equal(code_of(&call), ERR_TOOBIG);
    call.parts = true;
    call.offset = 5;
    assert_int_equal(code_of(&call), ERR_UNKNOWN);
    call.offset = -5;
    assert_int_equal(code_of(&call), ERR_UNKNOWN);
}

static void errors_come_back(void **state)
{
    (void)state;
    struct err err;
    struct client *client = open_client();
    assert_int_equal(call_code(client, "nonsense", 5000, &err), ERR_NOTFOUND);
    assert_string_equal(err.msg, "there is no verb 'nonsense'");
    assert_int_equal(call_code(client, "huge", 5000, &err), ERR_TOOBIG);
    assert_int_equal(call_code(client, "never", 2000, &err), ERR_UNKNOWN);
    wait_for(&gone_n, 1);
    /* The same client goes on, with a new connection. */
    check_echo(client, "echo", "still here");
    client_close(client);
}

static void socket_is_for_the_group(void **state)
{
    (void)state;
    struct stat st;
    assert_int_equal(lstat(socket_path, &st), 0);
    struct group *group = getgrnam("wherry");
    assert_int_equal(st.st_mode & 07777, group ? 0660 : 0600);
    if (group)
        assert_int_equal(st.st_gid, group->gr_gid);
}

/* The code that somebody else's call ends with, by a child that has become him: -1 when it was
 * served. */
static int code_as_stranger(void)
{
    pid_t child = fork();
    assert_true(child >= 0);
    if (child == 0) {
        struct err err = {0};
        struct client *client;
        cleanup_free char *to = target();
        bool other = setgroups(0, NULL) == 0 && setgid(65534) == 0 && setuid(65534) == 0;
        int rv = other ? client_open(to, NULL, &client, &err) : ERR_INTERNAL;
        if (rv == 0)
            rv = call_code(client, "echo", 10000, &err);
        if (rv == ERR_DENIED && !strstr(err.msg, "only root and the"))
            rv = ERR_INTERNAL;
        _exit(rv == 0 ? 100 : -rv);
    }
    int status = 0;
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_true(WIFEXITED(status));
    return -WEXITSTATUS(status);
}

/* The mode of the file alone is not trusted: the kernel says who calls. */
static void others_are_refused(void **state)
{
    (void)state;
    if (geteuid() != 0)
        skip();
    assert_int_equal(chmod(socket_path, 0666), 0);
    assert_int_equal(chmod(dir, 0755), 0);
    assert_int_equal(code_as_stranger(), ERR_DENIED);
    struct client *client = open_client();
    check_echo(client, "echo", "root");
    client_close(client);
    assert_int_equal(calls_n, 1);
}

static void second_daemon_is_refused(void **state)
{
    (void)state;
    struct err err;
    uv_loop_t loop;
    struct server *second = NULL;
    uv_loop_init(&loop);
    struct server_config config = {
        .loop = &loop, .socket_path = socket_path, .on_call = on_call, .on_gone = on_gone};
    assert_int_equal(server_start(&config, &second, &err), ERR_BUSY);
    assert_null(second);
    uv_run(&loop, UV_RUN_DEFAULT);
    struct client *client = open_client();
    check_echo(client, "echo", "the first lives");
    client_close(client);
    /* A path that does not fit, and one that is taken by a file. */
    char path[200];
    memset(path, 'a', sizeof(path) - 1);
    path[0] = '/';
    path[sizeof(path) - 1] = '\0';
    config.socket_path = path;
    assert_int_equal(server_start(&config, &second, &err), ERR_INVALID);
    cleanup_free char *file = str_printf("%s/file", dir);
    must(file_write(file, "x", 1, 0600, &err));
    config.socket_path = file;
    assert_int_equal(server_start(&config, &second, &err), ERR_EXISTS);
    uv_run(&loop, UV_RUN_DEFAULT);
    assert_int_equal(uv_loop_close(&loop), 0);
}

static void stale_socket_is_replaced(void **state)
{
    (void)state;
    stop_server();
    struct sockaddr_un sa = {.sun_family = AF_UNIX};
    str_fill(sa.sun_path, sizeof(sa.sun_path), socket_path);
    int fd = socket(AF_UNIX, SOCK_STREAM, 0);
    assert_int_equal(bind(fd, (struct sockaddr *)&sa, sizeof(sa)), 0);
    close(fd);
    struct err err;
    struct client *client;
    cleanup_free char *to = target();
    assert_int_equal(client_open(to, NULL, &client, &err), ERR_UNAVAILABLE);
    assert_non_null(strstr(err.msg, "wherry node"));
    start_server();
    client = open_client();
    check_echo(client, "echo", "hello");
    client_close(client);
}

static void client_outlives_a_restart(void **state)
{
    (void)state;
    struct err err;
    struct client *client = open_client();
    check_echo(client, "echo", "before");
    stop_server();
    assert_int_equal(call_code(client, "echo", 1000, &err), ERR_UNAVAILABLE);
    start_server();
    check_echo(client, "echo", "after");
    client_close(client);
}

/* Read replies until the daemon hangs up; the code of the last one. */
static int last_code(int fd)
{
    struct err err;
    struct reply reply;
    cleanup_buf struct buf in = BUF_INIT;
    int code = 0;
    for (;;) {
        ssize_t n = receive(fd, &in);
        if (n <= 0)
            break;
        in.len += (size_t)n;
    }
    while (in.len >= WIRE_HEADER && in.len >= WIRE_HEADER + wire_frame_len(in.data)) {
        size_t len = wire_frame_len(in.data);
        must(record_decode(&reply_type, in.data + WIRE_HEADER, len, true, &reply, &err));
        code = reply_get_err(&reply, &err);
        record_release(&reply_type, &reply);
        buf_consume(&in, WIRE_HEADER + len);
    }
    assert_int_equal(in.len, 0);
    close(fd);
    return code;
}

static void garbage_is_answered(void **state)
{
    (void)state;
    int fd = open_raw();
    assert_int_equal(send(fd, "\xff\xff\xff\xff", 4, 0), 4);
    assert_int_equal(last_code(fd), ERR_TOOBIG);
    fd = open_raw();
    assert_int_equal(send(fd, "\5\0\0\0hello", 9, 0), 9);
    assert_int_equal(last_code(fd), ERR_CORRUPT);
    fd = open_raw();
    assert_int_equal(send(fd, "\0\0\0\0", 4, 0), 4);
    assert_int_equal(last_code(fd), ERR_CORRUPT);
    for (int i = 0; i < 50; i++) {
        unsigned char junk[100];
        FILE *f = fopen("/dev/urandom", "re");
        assert_int_equal(fread(junk, 1, sizeof(junk), f), sizeof(junk));
        fclose(f);
        junk[3] = 0;
        junk[2] = (unsigned char)(i & 3);
        fd = open_raw();
        send(fd, junk, sizeof(junk), MSG_NOSIGNAL);
        close(fd);
    }
    struct client *client = open_client();
    check_echo(client, "echo", "alive");
    client_close(client);
    assert_int_equal(calls_n, 1);
}

static void version_is_checked(void **state)
{
    (void)state;
    struct call call = {.version = 99, .id = 5, .verb = str_copy("echo")};
    cleanup_buf struct buf frame = BUF_INIT;
    wire_put_frame(&call_type, &call, &frame);
    record_release(&call_type, &call);
    int fd = open_raw();
    assert_int_equal(send(fd, frame.data, frame.len, 0), frame.len);
    shutdown(fd, SHUT_WR);
    assert_int_equal(last_code(fd), ERR_UNSUPPORTED);
}

/* 40 calls in one write, one by one: more than may be under way at once. */
static void pipelined_calls(void **state)
{
    (void)state;
    struct err err;
    cleanup_buf struct buf out = BUF_INIT;
    for (int i = 0; i < 40; i++) {
        struct call call = {.version = WIRE_VERSION, .id = i, .verb = str_copy("later")};
        wire_put_frame(&call_type, &call, &out);
        record_release(&call_type, &call);
    }
    int fd = open_raw();
    assert_int_equal(send(fd, out.data, out.len, 0), out.len);
    cleanup_buf struct buf in = BUF_INIT;
    for (int got = 0; got < 40;) {
        ssize_t n = receive(fd, &in);
        assert_true(n > 0);
        in.len += (size_t)n;
        while (in.len >= WIRE_HEADER && in.len >= WIRE_HEADER + wire_frame_len(in.data)) {
            struct reply reply;
            size_t len = wire_frame_len(in.data);
            must(record_decode(&reply_type, in.data + WIRE_HEADER, len, true, &reply, &err));
            assert_int_equal(reply.id, got);
            record_release(&reply_type, &reply);
            buf_consume(&in, WIRE_HEADER + len);
            got++;
        }
    }
    close(fd);
}

static void many_connections(void **state)
{
    (void)state;
    int fds[3 * FEW];
    server->locals_max = FEW;
    for (size_t i = 0; i < ARRAY_SIZE(fds); i++) {
        fds[i] = open_raw();
        /* Half of them stall in the middle of a header. */
        if (i % 2)
            assert_int_equal(send(fds[i], "\1\0", 2, MSG_NOSIGNAL), 2);
    }
    struct client *client = open_client();
    check_echo(client, "echo", "there is room");
    /* Pushed out while it asked nothing, it connects again. */
    for (int i = 0; i < 2 * FEW; i++)
        close(open_raw());
    /* A newer one is served after all of these were: nobody is pushed out any more. */
    struct client *newer = open_client();
    check_echo(newer, "echo", "served");
    client_close(newer);
    check_echo(client, "echo", "still");
    client_close(client);
    for (size_t i = 0; i < ARRAY_SIZE(fds); i++)
        close(fds[i]);
}

static void all_waiting_is_busy(void **state)
{
    (void)state;
    struct err err;
    cleanup_buf struct buf out = BUF_INIT;
    struct call call = {.version = WIRE_VERSION, .verb = str_copy("never")};
    wire_put_frame(&call_type, &call, &out);
    record_release(&call_type, &call);
    int fds[FEW];
    server->locals_max = FEW;
    for (size_t i = 0; i < ARRAY_SIZE(fds); i++) {
        fds[i] = open_raw();
        assert_int_equal(send(fds[i], out.data, out.len, 0), out.len);
    }
    wait_for(&calls_n, FEW);
    struct client *client = open_client();
    assert_int_equal(call_code(client, "echo", 20000, &err), ERR_BUSY);
    for (size_t i = 0; i < ARRAY_SIZE(fds); i++)
        close(fds[i]);
    wait_for(&gone_n, FEW);
    check_echo(client, "echo", "room again");
    client_close(client);
}

static void bad_targets(void **state)
{
    (void)state;
    struct err err;
    struct client *client = NULL;
    assert_int_equal(client_open("unix:///nowhere/wherry.sock", NULL, &client, &err),
                     ERR_UNAVAILABLE);
    assert_int_equal(client_open("10.0.0.1:7401", NULL, &client, &err), ERR_INVALID);
    assert_int_equal(client_open("10.0.0.1:7401", "wherry1-x", &client, &err), ERR_INVALID);
    assert_null(client);
}

#define LOCAL(f) cmocka_unit_test_setup_teardown(f, setup_local, teardown)

static void send_call(int fd, const struct call *call)
{
    cleanup_buf struct buf frame = BUF_INIT;
    wire_put_frame(&call_type, call, &frame);
    assert_int_equal(send(fd, frame.data, frame.len, MSG_NOSIGNAL), frame.len);
}

static void followers_leave_room_for_others(void **state)
{
    (void)state;
    int fds[200];
    for (size_t i = 0; i < ARRAY_SIZE(fds); i++) {
        fds[i] = open_raw();
        send_call(fds[i], &(struct call){.version = WIRE_VERSION, .verb = (char[]){"never"}});
    }
    wait_for(&calls_n, ARRAY_SIZE(fds));
    struct client *client = open_client();
    check_echo(client, "echo", "served");
    client_close(client);
    for (size_t i = 0; i < ARRAY_SIZE(fds); i++)
        close(fds[i]);
}

static void a_response_in_transit_is_not_dropped(void **state)
{
    (void)state;
    server->locals_max = 2;
    cleanup_close int reader = open_raw();
    send_call(reader,
              &(struct call){.version = WIRE_VERSION, .verb = (char[]){"long"}, .parts = true});
    assert_int_equal(TEMP_FAILURE_RETRY(poll(&(struct pollfd){reader, POLLIN, 0}, 1, -1)), 1);
    cleanup_close int idle = open_raw();
    struct client *client = open_client();
    check_echo(client, "echo", "served");
    client_close(client);
    assert_int_equal(poll(&(struct pollfd){reader, POLLRDHUP, 0}, 1, 0), 0);
    assert_int_equal(poll(&(struct pollfd){idle, POLLRDHUP, 0}, 1, 0), 1);
}

static void abandoned_long_responses_make_way(void **state)
{
    (void)state;
    struct err err;
    uv_loop_t loop = {0}; /* only its time is read */
    struct server own = {.config.loop = &loop};
    struct long_reply rests[3] = {0};
    cleanup_free unsigned char *data = mem_alloc(1, WIRE_ANSWER_MAX);
    const struct bytes body = {data, WIRE_ANSWER_MAX};
    must(long_reply_keep(&own, &rests[0], &body, &err));
    must(long_reply_keep(&own, &rests[1], &body, &err));
    assert_int_equal(long_reply_keep(&own, &rests[2], &body, &err), ERR_BUSY);
    loop.time += 60000;
    must(long_reply_part(&own, &rests[0], 1, &(struct reply){0}, &err));
    must(long_reply_keep(&own, &rests[2], &body, &err));
    assert_int_equal(long_reply_part(&own, &rests[1], 1, &(struct reply){0}, &err), ERR_UNKNOWN);
    while (own.rests)
        long_reply_drop(&own, own.rests);
}

static void the_loop_runs_on_without_descriptors(void **state)
{
    (void)state;
    struct rlimit files;
    struct sockaddr_un sa = {.sun_family = AF_UNIX};
    str_fill(sa.sun_path, sizeof(sa.sun_path), socket_path);
    cleanup_buf struct buf in = BUF_INIT;
    cleanup_close int early = open_raw();
    cleanup_close int late = socket(AF_UNIX, SOCK_STREAM, 0);
    const struct call later = {.version = WIRE_VERSION, .verb = (char[]){"later"}};
    send_call(early, &later);
    assert_true(receive(early, &in) > 0);
    assert_int_equal(getrlimit(RLIMIT_NOFILE, &files), 0);
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &(struct rlimit){0, files.rlim_max}), 0);
    const int connected = connect(late, (struct sockaddr *)&sa, sizeof(sa));
    send_call(early, &later);
    const ssize_t answered = receive(early, &in);
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &files), 0);
    assert_true(connected == 0 && answered > 0);
    send_call(late, &later);
    assert_true(receive(late, &in) > 0);
}

int main(void)
{
    signal(SIGPIPE, SIG_IGN); /* as the daemon does */
    const struct CMUnitTest tests[] = {
        LOCAL(round_trips),
        LOCAL(errors_come_back),
        LOCAL(long_answers_come_in_parts),
        LOCAL(parts_are_for_who_takes_them),
        LOCAL(socket_is_for_the_group),
        LOCAL(others_are_refused),
        LOCAL(second_daemon_is_refused),
        LOCAL(stale_socket_is_replaced),
        LOCAL(client_outlives_a_restart),
        LOCAL(garbage_is_answered),
        LOCAL(version_is_checked),
        LOCAL(pipelined_calls),
        LOCAL(many_connections),
        LOCAL(followers_leave_room_for_others),
        LOCAL(a_response_in_transit_is_not_dropped),
        LOCAL(abandoned_long_responses_make_way),
        LOCAL(the_loop_runs_on_without_descriptors),
        LOCAL(all_waiting_is_busy),
        cmocka_unit_test(bad_targets),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
