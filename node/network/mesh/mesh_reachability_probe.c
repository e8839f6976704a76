/* SPDX-License-Identifier: Apache-2.0 */
/* A knock is a TCP connection to the peer's node port at its mesh address. Whether the peer's
 * kernel accepts or refuses it, a packet has crossed the tunnel each way. A ping would not do,
 * because a node may ignore those. */
#include "node/network/mesh/mesh_internal.h"

#include "base/base.h"
#include "node/common/daemon.h"
#include "runtime/net/netname.h"

#include <errno.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

struct mesh_knock {
    struct mesh *mesh;
    int64_t peer;
    int fd;
    uv_poll_t poll;
};

static void on_closed(uv_handle_t *handle)
{
    struct mesh_knock *knock = handle->data;
    close(knock->fd);
    free(knock);
}

void mesh_knock_forget(struct mesh_peer *peer)
{
    struct mesh_knock *knock = steal(&peer->knock);
    if (knock)
        uv_close((uv_handle_t *)&knock->poll, on_closed);
    peer->facts.answered = false;
}

static void on_ended(uv_poll_t *poll, int status, int events)
{
    const struct mesh_knock *knock = poll->data;
    struct mesh_peer *peer = mesh_find(knock->mesh, knock->peer);
    int error = EIO;
    socklen_t len = sizeof(error);
    (void)status;
    (void)events;
    check(peer && peer->knock == knock);
    getsockopt(knock->fd, SOL_SOCKET, SO_ERROR, &error, &len);
    mesh_knock_forget(peer);
    peer->facts.answered = error == 0 || error == ECONNREFUSED;
    if (peer->facts.answered) /* else the next poll knocks again */
        mesh_wake(knock->mesh);
}

void mesh_knock(struct mesh *m, struct mesh_peer *peer)
{
    const int retries = 1; /* it ends after 3 s, before TCP's pauses grow long */
    const struct sockaddr_in there = {.sin_family = AF_INET,
                                      .sin_port = htons(peer->route.port),
                                      .sin_addr = netname_mesh_address((uint32_t)peer->id)};
    if (peer->knock || peer->facts.answered)
        return;
    const int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0)
        return;
    setsockopt(fd, IPPROTO_TCP, TCP_SYNCNT, &retries, sizeof(retries));
    if (connect(fd, (const struct sockaddr *)&there, sizeof(there)) < 0 && errno != EINPROGRESS) {
        close(fd);
        return;
    }
    struct mesh_knock *knock = peer->knock = mem_alloc(1, sizeof(*knock));
    *knock = (struct mesh_knock){.mesh = m, .peer = peer->id, .fd = fd};
    check(uv_poll_init(&m->daemon->loop, &knock->poll, fd) == 0);
    knock->poll.data = knock;
    uv_poll_start(&knock->poll, UV_WRITABLE, on_ended);
}
