/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/listen_set.h"

#include "base/base.h"
#include "cluster/address.h"

struct listen_socket {
    struct acceptor acceptor;
    const struct listen_set *all;
    struct listen_socket *next;
    char *address;
};

static void on_closed(void *arg)
{
    struct listen_socket *listener = arg;
    free(listener->address);
    free(listener);
}

static void on_accept(void *arg, int fd, const struct sockaddr *peer)
{
    const struct listen_socket *listener = arg;
    listener->all->on_connection(listener->all->owner, fd, peer);
}

int listen_set_add(struct listen_set *all, const char *address, bool absent_ok, struct err *err)
{
    struct address split;
    union socket_address at;
    struct listen_socket **link = &all->first;
    for (; *link; link = &(*link)->next)
        if (str_equal((*link)->address, address))
            return 0;
    if (address_split(address, NULL, &split, err) < 0 || address_numeric(&split, &at, err) < 0)
        return err->code;
    struct listen_socket *listener = mem_alloc(1, sizeof(*listener));
    acceptor_init(&listener->acceptor, all->loop, on_accept, listener);
    int rv = acceptor_listen(&listener->acceptor, &at.any, all->backlog, absent_ok);
    if (rv < 0)
        acceptor_close(&listener->acceptor, on_closed);
    if (rv == UV_EADDRINUSE)
        return err_set(err, ERR_BUSY, "address %s is already in use", address);
    if (rv < 0)
        return err_set(err, ERR_UNAVAILABLE, "cannot listen on %s: %s", address, uv_strerror(rv));
    listener->all = all;
    listener->address = str_copy(address);
    *link = listener;
    return 0;
}

void listen_set_remove(struct listen_set *all, const char *address)
{
    for (struct listen_socket **link = &all->first; *link;) {
        struct listen_socket *listener = *link;
        if (address && !str_equal(listener->address, address)) {
            link = &listener->next;
            continue;
        }
        *link = listener->next;
        acceptor_close(&listener->acceptor, on_closed);
    }
}

int listen_set_port(const struct listen_set *all)
{
    union socket_address at = {0};
    socklen_t len = sizeof(at);
    check(all->first && getsockname(all->first->acceptor.fd, &at.any, &len) == 0);
    return ntohs(at.v4.sin_port); /* at the same place in both families */
}
