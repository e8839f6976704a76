/* SPDX-License-Identifier: Apache-2.0 */
#include "base/base.h"
#include "base/time/clock.h"
#include "node/cluster/call/call.h"
#include "node/common/daemon.h"
#include "node/common/job_pools.h"
#include "node/frontend/session/tunnel_internal.h"
#include "runtime/container/exec/dial.h"

#include <errno.h>
#include <sys/socket.h>
#include <unistd.h>

/* --- the beginning -----------------------------------------------------------------------------
 */

struct dial_job {
    struct connection *connection;
    struct runtime *runtime;
    char container[40];
    char address[64];
    uint16_t port;
    int fd;
    struct err err;
};

static void fail(struct connection *c, const struct err *err)
{
    struct api_call *starter = steal(&c->starter);
    tunnel_remove(c);
    connection_free(c);
    if (starter)
        api_fail(starter, err);
}

static void succeed(struct connection *c)
{
    struct port_connect_reply reply = {.node_id = c->tunnel->all->daemon->id};
    if (c->starter)
        api_reply(steal(&c->starter), &reply);
}

/* Does it stand? Called when it can be written to. */
static void look_connected(struct connection *c)
{
    struct err err;
    int failed = 0;
    socklen_t size = sizeof(failed);
    if (getsockopt(c->fd, SOL_SOCKET, SO_ERROR, &failed, &size) < 0)
        failed = errno;
    if (failed) {
        err_set(&err, ERR_FAILED, "connect: %s", strerror(failed));
        fail(c, &err);
        return;
    }
    c->phase = CONNECTION_OPEN;
    succeed(c);
    tunnel_step(c->tunnel);
}

void connection_tick(struct connection *c, int64_t now_ms)
{
    struct err err;
    if (c->phase != CONNECTION_CONNECTING || now_ms < c->until_ms)
        return;
    err_set(&err, ERR_FAILED, "the listening process is not accepting connections");
    fail(c, &err);
}

/* Begin to connect to @address, without blocking. */
static int dial_address(const char *address, int *ret_fd, struct err *err)
{
    union {
        struct sockaddr any;
        struct sockaddr_in four;
        struct sockaddr_in6 six;
    } to;
    const char *colon = strrchr(address, ':');
    int six = *address == '[';
    check(colon);
    int port = (int)strtol(colon + 1, NULL, 10);
    cleanup_free char *host = str_printf("%.*s", (int)(colon - address) - 2 * six, address + six);
    if ((six ? uv_ip6_addr(host, port, &to.six) : uv_ip4_addr(host, port, &to.four)) != 0)
        return err_set(err, ERR_UNSUPPORTED, "cannot open a tunnel to %s", address);
    cleanup_close int fd = socket(to.any.sa_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd < 0 ||
        (connect(fd, &to.any, six ? sizeof(to.six) : sizeof(to.four)) < 0 && errno != EINPROGRESS))
        return err_errno(err, errno, "connect to %s", address);
    *ret_fd = steal_fd(&fd);
    return 0;
}

static void work(void *arg)
{
    struct dial_job *job = arg;
    if (*job->container)
        container_dial(job->runtime, job->container, job->port, &job->fd, &job->err);
    else if (job->port != 0)
        dial_address(job->address, &job->fd, &job->err);
}

static void done(void *arg)
{
    struct dial_job *job = arg;
    struct connection *c = job->connection;
    c->phase = CONNECTION_CONNECTING;
    c->fd = job->fd;
    if (!c->tunnel) {
        connection_free(c);
    } else if (job->err.code != 0) {
        fail(c, &job->err);
    } else if (c->fd < 0) { /* it was only to be seen whether it can be done */
        succeed(c);
        tunnel_remove(c);
        connection_free(c);
    } else {
        check(uv_poll_init(&c->tunnel->all->daemon->loop, &c->poll, c->fd) == 0);
        c->polling = true;
        c->poll.data = c;
        connection_watch(c, false);
    }
    free(job);
}

void connection_start(struct tunnel *t, struct api_call *starter, int64_t number,
                      const struct tunnel_target *target, uint16_t port)
{
    struct connection *c = mem_alloc(1, sizeof(*c));
    c->tunnel = t;
    c->number = number;
    c->starter = starter;
    c->wanted = true; /* the call that reads cannot have named it */
    c->until_ms = clock_boot_ms() + TUNNEL_CONNECT_MS;
    c->fd = -1;
    LIST_ADD(t->connections) = c;
    t->all->connections_n++;
    struct dial_job *job = mem_alloc(1, sizeof(*job));
    job->connection = c;
    job->runtime = t->all->daemon->runtime;
    str_fill(job->container, sizeof(job->container), str_or_empty(target->container));
    str_fill(job->address, sizeof(job->address), str_or_empty(target->address));
    job->port = port;
    job->fd = -1;
    daemon_job(t->all->daemon, POOL_CALLS, work, done, job);
}

/* --- bytes --------------------------------------------------------------------------------------
 */

static void on_poll(uv_poll_t *poll, int status, int events)
{
    struct connection *c = poll->data;
    if (c->phase == CONNECTION_CONNECTING) {
        look_connected(c);
        return;
    }
    c->room = c->room || status < 0 || (events & UV_WRITABLE);
    tunnel_step(c->tunnel);
}

void connection_watch(struct connection *c, bool reads)
{
    int events = 0;
    if (c->phase == CONNECTION_CONNECTING)
        events = UV_WRITABLE;
    else if (c->phase == CONNECTION_OPEN && reads)
        events =
            (c->wanted && !c->ended ? UV_READABLE : 0) | (c->full && !c->room ? UV_WRITABLE : 0);
    if (!c->polling)
        return;
    if (events)
        uv_poll_start(&c->poll, events, on_poll);
    else
        uv_poll_stop(&c->poll);
}

void connection_receive(struct connection *c, size_t max)
{
    static char piece[64 << 10];
    while (!c->ended && c->out.len < max) {
        size_t room = max - c->out.len;
        ssize_t n = recv(c->fd, piece, room < sizeof(piece) ? room : sizeof(piece), 0);
        if (n > 0) {
            buf_append(&c->out, piece, (size_t)n);
        } else if (n < 0 && (errno == EAGAIN || errno == EINTR)) {
            break;
        } else {
            c->ended = true;
            c->broken = c->broken || n < 0;
        }
    }
}

void connection_send(struct connection *c, const struct port_input *in)
{
    uint64_t place = in->place > 0 ? (uint64_t)in->place : 0;
    if (c->phase != CONNECTION_OPEN || place > c->taken)
        return;
    c->full = c->room = false;
    while (!c->closed && c->taken - place < in->input.len) {
        size_t done = (size_t)(c->taken - place);
        ssize_t n = send(c->fd, in->input.data + done, in->input.len - done, MSG_NOSIGNAL);
        if (n < 0 && errno == EINTR)
            continue;
        if (n < 0 && errno == EAGAIN) {
            c->full = true;
            return;
        }
        /* Once it is broken input goes nowhere; what came before that can still be read. */
        c->broken = c->broken || n < 0;
        c->taken = n < 0 ? place + in->input.len : c->taken + (uint64_t)n;
    }
    if (in->close && !c->closed) {
        shutdown(c->fd, SHUT_WR);
        c->closed = true;
    }
}

/* --- the end -----------------------------------------------------------------------------------
 */

static void free_memory(struct connection *c)
{
    if (c->fd >= 0)
        close(c->fd);
    buf_release(&c->out);
    free(c);
}

static void on_poll_closed(uv_handle_t *handle)
{
    free_memory(handle->data);
}

void connection_free(struct connection *c)
{
    struct linger cut = {.l_onoff = 1};
    if (c->phase == CONNECTION_DIALING) { /* its job comes back */
        c->tunnel = NULL;
        return;
    }
    if (c->fd >= 0 && !(c->ended && c->closed))
        setsockopt(c->fd, SOL_SOCKET, SO_LINGER, &cut, sizeof(cut));
    if (c->polling)
        uv_close((uv_handle_t *)&c->poll, on_poll_closed);
    else
        free_memory(c);
}
