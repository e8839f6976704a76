/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/net/wireguard/wg_uapi.h"

#include "base/base.h"
#include "base/digest.h"
#include "base/net/netip.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/un.h>
#include <unistd.h>

enum {
    TIMEOUT_S = 10,
    LINE_BYTES = 4096,
    LINES_MAX = 1 << 20,
};

int wg_uapi_connect(const char *path, int flags, struct err *err)
{
    const struct timeval timeout = {.tv_sec = TIMEOUT_S};
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    /* Through a descriptor, because the path may be too long for an address. */
    cleanup_close int file = open(path, O_PATH | O_CLOEXEC);
    if (file < 0)
        return err_errno(err, errno, "connect to wireguard-go");
    snprintf(address.sun_path, sizeof(address.sun_path), "/proc/self/fd/%d", file);
    cleanup_close int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | flags, 0);
    if (fd < 0 || setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof(timeout)) < 0 ||
        setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof(timeout)) < 0 ||
        connect(fd, (const struct sockaddr *)&address, sizeof(address)) < 0)
        return err_errno(err, errno == ECONNREFUSED ? ENOENT : errno, "connect to wireguard-go");
    return steal_fd(&fd);
}

static int io_error(struct err *err)
{
    if (errno == EAGAIN)
        return err_set(err, ERR_TIMEOUT, "wireguard-go is not responding");
    return err_errno(err, errno, "talk to wireguard-go");
}

static int send_text(int fd, const char *text, struct err *err)
{
    for (size_t left = strlen(text); left > 0;) {
        const ssize_t n = TEMP_FAILURE_RETRY(send(fd, text, left, MSG_NOSIGNAL));
        if (n < 0)
            return io_error(err);
        text += n;
        left -= (size_t)n;
    }
    return 0;
}

/* "192.0.2.1:7400" or "[2001:db8::1%eth0]:7400". */
static void parse_endpoint(char *text, struct wireguard_endpoint *endpoint)
{
    char *port = strrchr(text, ':');
    if (!port)
        return;
    *port++ = '\0';
    text += *text == '[';
    text[strcspn(text, "%]")] = '\0';
    if (netip_parse(text, &endpoint->address) || inet_pton(AF_INET6, text, &endpoint->address) == 1)
        endpoint->port = (uint16_t)strtoul(port, NULL, 10);
}

static void parse_peer_line(struct wg_peer *peer, const char *key, char *value)
{
    struct wireguard_peer_status *status = &peer->status;
    const uint64_t number = strtoull(value, NULL, 10);
    struct network_prefix prefix;
    if (str_equal(key, "endpoint"))
        parse_endpoint(value, &status->endpoint);
    else if (str_equal(key, "last_handshake_time_sec"))
        status->handshake_ms = (int64_t)(number % (1ULL << 40)) * 1000;
    else if (str_equal(key, "last_handshake_time_nsec"))
        status->handshake_ms += (int64_t)(number / 1000000 % 1000);
    else if (str_equal(key, "rx_bytes"))
        status->received_bytes = number;
    else if (str_equal(key, "tx_bytes"))
        status->sent_bytes = number;
    else if (str_equal(key, "persistent_keepalive_interval"))
        peer->keepalive_s = (uint16_t)number;
    else if (!str_equal(key, "allowed_ip"))
        return;
    else if (netprefix_parse(value, &prefix))
        wg_peer_allow(peer, &prefix);
    else
        peer->allows_others = true;
}

static bool parse_key(const char *text, struct wireguard_key *key)
{
    return strlen(text) == 2 * sizeof(key->bytes) &&
           hex_decode(text, key->bytes, sizeof(key->bytes));
}

/* A response is read into a fixed buffer: a growing one would leave copies of the key behind. */
struct response {
    struct wg_device *device;
    int error; /* of its errno line; -1 before that */
    size_t len;
    char data[LINE_BYTES];
};

static void response_wipe(struct response *response)
{
    explicit_bzero(response->data, sizeof(response->data));
}

static bool parse_line(struct response *response, char *value)
{
    struct wg_device *device = response->device;
    struct wireguard_key public_key;
    const char *key = strsep(&value, "=");
    if (!value)
        return false;
    if (str_equal(key, "errno")) {
        response->error = (int)(strtoul(value + (*value == '-'), NULL, 10) & 0xffff);
    } else if (str_equal(key, "private_key")) {
        return parse_key(value, &device->private_key);
    } else if (str_equal(key, "listen_port")) {
        device->port = (uint16_t)strtoul(value, NULL, 10);
    } else if (str_equal(key, "public_key")) {
        if (!parse_key(value, &public_key))
            return false;
        wg_device_add_peer(device, &public_key);
    } else if (device->peers_n) {
        parse_peer_line(&device->peers[device->peers_n - 1], key, value);
    }
    return true;
}

/* Read up to the empty line that ends a response. */
static int read_response(int fd, struct wg_device *device, struct err *err)
{
    __attribute__((cleanup(response_wipe))) struct response r = {.device = device, .error = -1};
    for (size_t lines = 0; lines < LINES_MAX;) {
        char *end = memchr(r.data, '\n', r.len);
        if (!end) {
            const ssize_t n = TEMP_FAILURE_RETRY(read(fd, r.data + r.len, sizeof(r.data) - r.len));
            if (n < 0)
                return io_error(err);
            if (n == 0)
                break;
            r.len += (size_t)n;
            continue;
        }
        if (end == r.data && r.error > 0)
            return err_errno(err, r.error, "wireguard-go refused the request");
        if (end == r.data && r.error == 0)
            return 0;
        *end++ = '\0';
        if (!parse_line(&r, r.data))
            break;
        r.len -= (size_t)(end - r.data);
        memmove(r.data, end, r.len);
        lines++;
    }
    return err_set(err, ERR_IO, "invalid or incomplete response from wireguard-go");
}

int wg_uapi_read(int fd, struct wg_device *device, struct err *err)
{
    const int rc = send_text(fd, "get=1\n\n", err);
    return rc < 0 ? rc : read_response(fd, device, err);
}

static void print_peer(struct buf *out, const struct wg_peer_change *change)
{
    const struct wireguard_peer *peer = change->wanted;
    char key[2 * WIREGUARD_KEY_BYTES + 1], text[INET6_ADDRSTRLEN];
    hex_encode(change->public_key.bytes, WIREGUARD_KEY_BYTES, key);
    buf_printf(out, "public_key=%s\n", key);
    if (!peer) {
        buf_puts(out, "remove=true\n");
        return;
    }
    if (peer->endpoint.port) {
        const bool six = !netip_is4(&peer->endpoint.address);
        buf_printf(out, "endpoint=%s%s%s:%u\n", six ? "[" : "",
                   netip_text(&peer->endpoint.address, text), six ? "]" : "", peer->endpoint.port);
    }
    buf_printf(out, "persistent_keepalive_interval=%u\n", peer->keepalive_s);
    if (change->replace_allowed)
        buf_puts(out, "replace_allowed_ips=true\n");
    for (size_t i = 0; change->add_allowed && i < peer->routes_n; i++) {
        const struct in6_addr address = netip_from4(peer->routes[i].address);
        buf_printf(out, "allowed_ip=%s/32\n", netip_text(&address, text));
    }
    if (change->add_allowed && peer->prefix6.length)
        buf_printf(out, "allowed_ip=%s/%u\n", netip_text(&peer->prefix6.address, text),
                   peer->prefix6.length);
}

static int send_private_key(int fd, const struct wireguard_key *key, struct err *err)
{
    char line[LINE_BYTES / 32] = "private_key=";
    hex_encode(key->bytes, sizeof(key->bytes), line + strlen(line));
    line[strlen(line)] = '\n';
    const int rc = send_text(fd, line, err);
    explicit_bzero(line, sizeof(line));
    return rc;
}

int wg_uapi_write(int fd, const struct wg_changes *changes, struct err *err)
{
    cleanup_buf struct buf text = BUF_INIT;
    cleanup_wg_device struct wg_device unused = {0};
    if (changes->port)
        buf_printf(&text, "listen_port=%u\n", changes->port);
    for (size_t i = 0; i < changes->peers_n; i++)
        print_peer(&text, &changes->peers[i]);
    buf_putc(&text, '\n');
    int rc = send_text(fd, "set=1\n", err);
    if (rc == 0 && changes->private_key)
        rc = send_private_key(fd, changes->private_key, err);
    if (rc == 0)
        rc = send_text(fd, text.data, err);
    return rc < 0 ? rc : read_response(fd, &unused, err);
}
