/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The least that one durable change through three members takes on this machine: its hops and its
 * synced writes, with no raft, TLS or state. The leader sends a number to two followers, all three
 * write a block as libraft does, and the leader answers when it and one of them have it.
 *
 *   floor_bench FOLDER N leader|follower     whom the caller asks; prints milliseconds of each
 */
#include "base/base.h"
#include "base/time/clock.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <pthread.h>
#include <unistd.h>

enum {
    BLOCK = 4096,
    FOLLOWERS = 2,
    WAITING_MAX = 1024, /* numbers that are read at once */
};

/* One end of each connection, and a log. */
struct member {
    int above; /* towards the caller */
    int below[FOLLOWERS];
    int log;
};

static alignas(BLOCK) const char block[BLOCK] = {1};

static void write_log(const struct member *m)
{
    check(pwrite(m->log, block, BLOCK, 0) == BLOCK);
}

static int open_log(const char *folder)
{
    cleanup_free char *path = str_printf("%s/floor", folder);
    int fd = open(path, O_CREAT | O_EXCL | O_WRONLY | O_DIRECT | O_DSYNC | O_CLOEXEC, 0600);
    if (fd < 0) {
        perror(path);
        exit(1);
    }
    unlink(path);
    return fd;
}

static void connect_by_tcp(int *ret_one, int *ret_other)
{
    struct sockaddr_in sa = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    socklen_t len = sizeof(sa);
    cleanup_close int listener = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    int on = 1;
    check(bind(listener, (struct sockaddr *)&sa, len) == 0 && listen(listener, 1) == 0 &&
          getsockname(listener, (struct sockaddr *)&sa, &len) == 0);
    *ret_one = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    check(connect(*ret_one, (struct sockaddr *)&sa, len) == 0);
    *ret_other = accept4(listener, NULL, NULL, SOCK_CLOEXEC);
    check(setsockopt(*ret_one, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on)) == 0 &&
          setsockopt(*ret_other, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on)) == 0);
}

static void say(int fd, int64_t number)
{
    check(write(fd, &number, sizeof(number)) == sizeof(number));
}

/* The newest number that came. */
static int64_t hear(int fd)
{
    int64_t numbers[WAITING_MAX];
    ssize_t n = read(fd, numbers, sizeof(numbers));
    check(n > 0 && (size_t)n % sizeof(*numbers) == 0);
    return numbers[(size_t)n / sizeof(*numbers) - 1];
}

static void *follow(void *arg)
{
    const struct member *m = arg;
    for (;;) {
        int64_t number = hear(m->above);
        write_log(m);
        say(m->above, number);
    }
    return NULL;
}

static void await_one(const struct member *m, int64_t number)
{
    struct pollfd fds[FOLLOWERS] = {{m->below[0], POLLIN, 0}, {m->below[1], POLLIN, 0}};
    for (bool stored = false; !stored;) {
        check(poll(fds, FOLLOWERS, -1) > 0);
        for (size_t i = 0; i < FOLLOWERS; i++)
            stored |= fds[i].revents && hear(fds[i].fd) == number;
    }
}

static void *lead(void *arg)
{
    const struct member *m = arg;
    for (;;) {
        int64_t number = hear(m->above);
        for (size_t i = 0; i < FOLLOWERS; i++)
            say(m->below[i], number);
        write_log(m);
        await_one(m, number);
        say(m->above, number);
    }
    return NULL;
}

/* What a follower does for its caller. */
static void *pass_on(void *arg)
{
    const struct member *m = arg;
    for (;;) {
        say(m->below[0], hear(m->above));
        say(m->above, hear(m->below[0]));
    }
    return NULL;
}

static void start(void *(*run)(void *arg), struct member *m)
{
    pthread_t thread;
    check(pthread_create(&thread, NULL, run, m) == 0);
}

int main(int argc, char **argv)
{
    static struct member leader, followers[FOLLOWERS], asked;
    int caller[2];
    if (argc != 4)
        return fprintf(stderr, "usage: floor_bench FOLDER N leader|follower\n"), 2;
    check(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, caller) == 0);
    for (size_t i = 0; i < FOLLOWERS; i++) {
        connect_by_tcp(&leader.below[i], &followers[i].above);
        followers[i].log = open_log(argv[1]);
        start(follow, &followers[i]);
    }
    leader.above = asked.above = caller[1];
    if (str_equal(argv[3], "follower")) {
        connect_by_tcp(&asked.below[0], &leader.above);
        start(pass_on, &asked);
    }
    leader.log = open_log(argv[1]);
    start(lead, &leader);
    for (int64_t i = 1, n = strtol(argv[2], NULL, 10); i <= n; i++) {
        int64_t begin = clock_mono_ns();
        say(caller[0], i);
        check(hear(caller[0]) == i);
        printf("%.3f\n", (double)(clock_mono_ns() - begin) / 1e6);
    }
    return 0;
}
