/* SPDX-License-Identifier: Apache-2.0 */
/* Secrets and SSH keys of a build, and the socket that stands in for the caller's SSH agent. */
#include "runtime/builder/build_internal.h"

#include "base/base.h"
#include "base/fs/file.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

static int listen_as_agent(struct build *b, struct err *err)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    if (b->agent_fds[0] >= 0)
        return 0;
    /* By descriptor: the folder's path may be too long for a socket. */
    cleanup_close int folder = open(b->secrets, O_PATH | O_CLOEXEC);
    snprintf(address.sun_path, sizeof(address.sun_path), "/proc/self/fd/%d/agent", folder);
    int fd = b->agent_fds[0] = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0 || bind(fd, (struct sockaddr *)&address, sizeof(address)) < 0 || listen(fd, 4) < 0)
        return err_errno(err, errno, "listen on the build's SSH agent socket");
    return 0;
}

static int add(struct build *b, const struct build_secret *secret, bool ssh,
               struct build_words *options, struct err *err)
{
    const char *id = str_or_empty(secret->id);
    size_t number = options->n;
    if (!*id || strpbrk(id, ",="))
        return err_set(err, ERR_INVALID, "invalid build secret ID '%.60s'", id);
    if (ssh && secret->data.len == 0) {
        build_word(options, "--ssh=%s=/secrets/agent", id);
        return listen_as_agent(b, err);
    }
    cleanup_free char *path = str_printf("%s/%zu", b->secrets, number);
    build_word(options, ssh ? "--ssh=%s=/secrets/%zu" : "--secret=id=%s,src=/secrets/%zu", id,
               number);
    return file_write_fast(path, secret->data.data, secret->data.len, 0400, err);
}

int build_secrets(struct build *b, struct build_words *options, struct err *err)
{
    int rv = file_mkdirs(b->secrets, 0700, err);
    for (size_t i = 0; i < b->order->secrets_n && rv == 0; i++)
        rv = add(b, &b->order->secrets[i], false, options, err);
    for (size_t i = 0; i < b->order->ssh_n && rv == 0; i++)
        rv = add(b, &b->order->ssh[i], true, options, err);
    return rv < 0 ? rv : build_sandbox_give(b->secrets, err);
}

/* A message is its length in four bytes, then its content; the next comes after the answer. False:
 * hang up. */
static bool relay(struct build *b, int fd)
{
    struct buf *message = &b->agent_input;
    char piece[4096];
    uint32_t len;
    ssize_t n = read(fd, piece, sizeof(piece));
    if (n <= 0)
        return n < 0 && errno == EAGAIN;
    buf_append(message, piece, (size_t)n);
    if (message->len < sizeof(len))
        return true;
    memcpy(&len, message->data, sizeof(len));
    if (message->len - sizeof(len) < ntohl(len))
        return ntohl(len) <= BUILD_AGENT_MAX;
    bool sent = b->host->ask_agent(b->host->arg, message) &&
                send(fd, message->data, message->len, MSG_NOSIGNAL) == (ssize_t)message->len;
    buf_reset(message);
    return sent;
}

void build_serve_agent(struct build *b)
{
    /* buildah connects once for each step, and does not hang up after it. */
    int fd = accept4(b->agent_fds[0], NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);
    if (fd < 0 && b->agent_fds[1] >= 0 && relay(b, b->agent_fds[1]))
        return;
    cleanup_close_fn(&b->agent_fds[1]);
    b->agent_fds[1] = fd;
    buf_reset(&b->agent_input);
}
