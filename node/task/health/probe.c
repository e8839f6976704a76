/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/health/probe.h"

#include "base/base.h"
#include "base/time/clock.h"
#include "runtime/container/oci/vm_guest.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <poll.h>
#include <sched.h>
#include <sys/socket.h>
#include <unistd.h>

enum {
    LINE_MAX_BYTES = 4096, /* of the first line of an HTTP answer */
    HEAD_MAX = 32 << 10,   /* of an answer, in which a redirect's Location is looked for */
    REQUESTS_MAX = 10,     /* of one probe that follows redirects, as in a kubelet */
};

void probe_release(struct probe *probe)
{
    free(probe->netns);
    free(probe->guest);
    free(probe->address);
    free(probe->path);
    free(probe->host);
    free(probe->service);
    record_free_list(&pair_type, probe->headers, probe->headers_n);
    *probe = (struct probe){0};
}

/* --- sockets ---------------------------------------------------------------------------------- */

/* A socket belongs to the namespace in which it was made. This thread comes back to its own. */
static int make_socket(const char *netns, struct err *err)
{
    int type = SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC;
    if (!netns) {
        int fd = socket(AF_INET, type, 0);
        return fd < 0 ? err_set(err, ERR_IO, "socket: %s", strerror(errno)) : fd;
    }
    cleanup_close int own = open("/proc/thread-self/ns/net", O_RDONLY | O_CLOEXEC);
    cleanup_close int other = open(netns, O_RDONLY | O_CLOEXEC);
    if (own < 0 || other < 0 || setns(other, CLONE_NEWNET) < 0)
        return err_set(err, ERR_UNAVAILABLE, "network namespace: %s", strerror(errno));
    int fd = socket(AF_INET, type, 0);
    int failed = errno;
    check(setns(own, CLONE_NEWNET) == 0); /* nothing else may run in there */
    return fd < 0 ? err_set(err, ERR_IO, "socket: %s", strerror(failed)) : fd;
}

/* Wait until @fd is ready for @events. */
static int await(int fd, short events, int64_t until_ms, struct err *err)
{
    for (;;) {
        int64_t left = until_ms - clock_boot_ms();
        struct pollfd p = {.fd = fd, .events = events};
        int n = left > 0 ? poll(&p, 1, left < 60000 ? (int)left : 60000) : 0;
        if (n > 0)
            return 0;
        if (n == 0 && clock_boot_ms() >= until_ms)
            return err_set(err, ERR_TIMEOUT, "timed out");
        if (n < 0 && errno != EINTR)
            return err_set(err, ERR_IO, "poll: %s", strerror(errno));
    }
}

static int dial(const struct probe *p, int64_t until_ms, struct err *err)
{
    if (p->guest)
        return vm_guest_dial(p->guest, (uint16_t)p->port, until_ms, err);
    struct sockaddr_in to = {.sin_family = AF_INET, .sin_port = htons((uint16_t)p->port)};
    if (inet_pton(AF_INET, p->address, &to.sin_addr) != 1)
        return err_set(err, ERR_INVALID, "invalid address '%.60s'", p->address);
    int fd = make_socket(p->netns, err);
    if (fd < 0)
        return err->code;
    int failed = 0;
    socklen_t len = sizeof(failed);
    if (connect(fd, (const struct sockaddr *)&to, sizeof(to)) < 0)
        failed = errno;
    if (failed == EINPROGRESS) {
        if (await(fd, POLLOUT, until_ms, err) < 0) {
            close(fd);
            return err->code;
        }
        getsockopt(fd, SOL_SOCKET, SO_ERROR, &failed, &len);
    }
    if (failed == 0)
        return fd;
    close(fd);
    return err_set(err, ERR_FAILED, "port %d: %s", (int)p->port, strerror(failed));
}

static int write_all(int fd, const char *data, size_t len, int64_t until_ms, struct err *err)
{
    while (len > 0) {
        ssize_t n = send(fd, data, len, MSG_NOSIGNAL);
        if (n > 0) {
            data += n;
            len -= (size_t)n;
        } else if (n < 0 && (errno == EAGAIN || errno == EINTR)) {
            if (await(fd, POLLOUT, until_ms, err) < 0)
                return err->code;
        } else {
            return err_set(err, ERR_FAILED, "connection closed: %s", strerror(errno));
        }
    }
    return 0;
}

/* Bytes read, 0 at the end. */
static ssize_t read_some(int fd, void *data, size_t size, int64_t until_ms, struct err *err)
{
    for (;;) {
        ssize_t n = recv(fd, data, size, 0);
        if (n >= 0)
            return n;
        if (errno != EAGAIN && errno != EINTR)
            return err_set(err, ERR_FAILED, "connection closed: %s", strerror(errno));
        if (await(fd, POLLIN, until_ms, err) < 0)
            return err->code;
    }
}

/* --- TLS -------------------------------------------------------------------------------------- */

/* After a call on @tls has returned @result: wait until it can be repeated. */
static int await_tls(SSL *tls, int result, int64_t until_ms, struct err *err)
{
    const int error = SSL_get_error(tls, result);
    if (error == SSL_ERROR_WANT_READ || error == SSL_ERROR_WANT_WRITE)
        return await(SSL_get_fd(tls), error == SSL_ERROR_WANT_READ ? POLLIN : POLLOUT, until_ms,
                     err);
    const char *reason = ERR_reason_error_string(ERR_peek_last_error());
    ERR_clear_error();
    return err_set(err, ERR_FAILED, "TLS: %s", reason ? reason : "connection closed");
}

/* The handshake is part of it. */
static int write_tls(SSL *tls, const struct buf *data, int64_t until_ms, struct err *err)
{
    for (int n; (n = SSL_write(tls, data->data, (int)data->len)) <= 0;)
        if (await_tls(tls, n, until_ms, err) < 0)
            return err->code;
    return 0;
}

static ssize_t read_tls(SSL *tls, void *data, size_t size, int64_t until_ms, struct err *err)
{
    int n;
    while ((n = SSL_read(tls, data, (int)size)) <= 0)
        if (await_tls(tls, n, until_ms, err) < 0)
            return err->code;
    return n;
}

/* --- HTTP ------------------------------------------------------------------------------------- */

int probe_http_status(const char *head, size_t len)
{
    static const char protocol[] = "HTTP/1.";
    size_t known = len < sizeof(protocol) - 1 ? len : sizeof(protocol) - 1;
    const char *end = memchr(head, '\n', len);
    if (memcmp(head, protocol, known) != 0)
        return -1;
    if (!end)
        return len >= LINE_MAX_BYTES ? -1 : 0;
    /* "HTTP/1.1 200" */
    if (end - head < 12 || head[8] != ' ')
        return -1;
    int status = 0;
    for (int i = 9; i < 12; i++) {
        if (head[i] < '0' || head[i] > '9')
            return -1;
        status = 10 * status + (head[i] - '0');
    }
    return status < 100 ? -1 : status;
}

/* The value of the request's header @name; @fallback unless the probe has its own. */
static const char *header_of(const struct probe *p, const char *name, const char *fallback)
{
    for (size_t i = 0; i < p->headers_n; i++)
        if (strcasecmp(p->headers[i].key, name) == 0)
            return str_or_empty(p->headers[i].value);
    return fallback;
}

static void put_request(const struct probe *p, const char *path, struct buf *out)
{
    cleanup_free char *own = str_printf("%s:%d", p->address, (int)p->port);
    const char *const defaults[][2] = {{"Host", *str_or_empty(p->host) ? p->host : own},
                                       {"User-Agent", "wherry-probe"},
                                       {"Accept", "*/*"},
                                       {"Connection", "close"}};
    buf_printf(out, "GET %s HTTP/1.1\r\n", path);
    for (size_t i = 0; i < ARRAY_SIZE(defaults); i++)
        if (!header_of(p, defaults[i][0], NULL))
            buf_printf(out, "%s: %s\r\n", defaults[i][0], defaults[i][1]);
    for (size_t i = 0; i < p->headers_n; i++)
        buf_printf(out, "%s: %s\r\n", p->headers[i].key, str_or_empty(p->headers[i].value));
    buf_puts(out, "\r\n");
}

static bool is_redirect(int status)
{
    return (status >= 301 && status <= 303) || status == 307 || status == 308;
}

/* Over @tls, unless that is NULL. Sets *@ret_location if the answer is a redirect to follow. */
static int probe_http(const struct probe *p, int fd, SSL *tls, int64_t until_ms,
                      char **ret_location, struct err *err)
{
    cleanup_buf struct buf request = BUF_INIT;
    char head[HEAD_MAX];
    size_t len = 0;
    const char *path = *str_or_empty(p->path) ? p->path : "/";
    put_request(p, path, &request);
    if (tls ? write_tls(tls, &request, until_ms, err) < 0
            : write_all(fd, request.data, request.len, until_ms, err) < 0)
        return err->code;
    for (;;) {
        ssize_t n = tls ? read_tls(tls, head + len, sizeof(head) - len, until_ms, err)
                        : read_some(fd, head + len, sizeof(head) - len, until_ms, err);
        if (n < 0)
            return err->code;
        len += (size_t)n;
        int status = probe_http_status(head, len);
        if (p->follows_redirects && is_redirect(status) &&
            !(*ret_location = probe_http_location(head, len)) && n > 0 && len < sizeof(head) &&
            !memmem(head, len, "\n\r\n", 3) && !memmem(head, len, "\n\n", 2))
            continue;
        if (status >= 200 && status < 400)
            return 0;
        if (status > 0)
            return err_set(err, ERR_FAILED, "GET %.80s: HTTP status %d", path, status);
        if (status < 0 || n == 0)
            return err_set(err, ERR_FAILED, "GET %.80s: invalid HTTP response", path);
    }
}

static int probe_https(const struct probe *p, int fd, int64_t until_ms, char **ret_location,
                       struct err *err)
{
    cleanup_free char *name = str_copy(header_of(p, "Host", str_or_empty(p->host)));
    SSL_CTX *context = SSL_CTX_new(TLS_client_method());
    SSL *tls = context ? SSL_new(context) : NULL;
    int rv = tls && SSL_set_fd(tls, fd) == 1 ? 0 : err_set(err, ERR_IO, "cannot set up TLS");
    name[strcspn(name, ":")] = '\0';
    if (rv == 0) {
        if (*name)
            SSL_set_tlsext_host_name(tls, name);
        SSL_set_connect_state(tls);
        ERR_clear_error(); /* SSL_get_error() would take what this thread has left for ours */
        rv = probe_http(p, fd, tls, until_ms, ret_location, err);
    }
    SSL_free(tls);
    SSL_CTX_free(context);
    return rv;
}

/* --- gRPC ------------------------------------------------------------------------------------- */

static int acknowledge(int fd, struct grpc_answer *a, int64_t until_ms, struct err *err)
{
    static const char settings[] = "\0\0\0\4\1\0\0\0\0";
    char ping[17] = "\0\0\10\6\1\0\0\0\0";
    int rv = 0;
    if (a->ack_settings)
        rv = write_all(fd, settings, 9, until_ms, err);
    if (rv == 0 && a->ack_ping) {
        memcpy(ping + 9, a->ping, sizeof(a->ping));
        rv = write_all(fd, ping, sizeof(ping), until_ms, err);
    }
    a->ack_settings = a->ack_ping = false;
    return rv;
}

static int probe_grpc(const struct probe *p, int fd, int64_t until_ms, struct err *err)
{
    cleanup_buf struct buf request = BUF_INIT;
    cleanup_free struct grpc_answer *answer = mem_alloc(1, sizeof(*answer));
    char data[4096];
    cleanup_free char *host = str_printf("%s:%d", p->address, (int)p->port);
    grpc_request(host, str_or_empty(p->service), &request);
    int rv = write_all(fd, request.data, request.len, until_ms, err);
    while (rv == 0) {
        ssize_t n = read_some(fd, data, sizeof(data), until_ms, err);
        if (n < 0)
            return err->code;
        if (n == 0)
            return err_set(err, ERR_FAILED, "gRPC: connection closed without a response");
        rv = grpc_take(answer, data, (size_t)n, err);
        if (rv == 0)
            rv = acknowledge(fd, answer, until_ms, err);
    }
    return rv < 0 ? rv : 0;
}

static int probe_once(const struct probe *p, int64_t until_ms, char **ret_location, struct err *err)
{
    cleanup_close int fd = dial(p, until_ms, err);
    if (fd < 0)
        return err->code;
    switch (p->kind) {
    case PROBE_HTTP:
        return p->https ? probe_https(p, fd, until_ms, ret_location, err)
                        : probe_http(p, fd, NULL, until_ms, ret_location, err);
    case PROBE_GRPC:
        return probe_grpc(p, fd, until_ms, err);
    case PROBE_TCP:
    case PROBE_COMMAND:
        break;
    }
    return 0;
}

int probe_run(const struct probe *p, int64_t timeout_ms, struct err *err)
{
    const int64_t until_ms = clock_boot_ms() + timeout_ms;
    struct probe next = *p; /* borrows all but its path */
    next.path = str_copy(str_or_empty(p->path));
    int rv = 0;
    for (int requests = 1; rv == 0; requests++) {
        cleanup_free char *location = NULL;
        rv = probe_once(&next, until_ms, &location, err);
        if (!location || !probe_follow(&next, location))
            break;
        if (requests == REQUESTS_MAX)
            rv = err_set(err, ERR_FAILED, "GET %.80s: too many redirects", str_or_empty(p->path));
    }
    free(next.path);
    return rv;
}
