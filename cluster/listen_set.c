/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/listen_set.h"

#include "base/base.h"
#include "cluster/address.h"

struct listen_socket {
    uv_tcp_t tcp; /* first: a handle leads to its listener */
    struct listen_socket *next;
    char *address;
};

static void on_closed(uv_handle_t *handle)
{
    struct listen_socket *listener = (struct listen_socket *)handle;
    free(listener->address);
    free(listener);
}

static int start(const struct listen_set *all, uv_tcp_t *tcp, const union socket_address *at,
                 bool absent_ok)
{
    uv_os_fd_t fd;
    if (absent_ok && uv_fileno((uv_handle_t *)tcp, &fd) == 0)
        setsockopt(fd, IPPROTO_IP, IP_FREEBIND, &(int){1}, sizeof(int)); /* for both families */
    int rv = uv_tcp_bind(tcp, &at->any, 0);
    return rv < 0 ? rv : uv_listen((uv_stream_t *)tcp, all->backlog, all->on_connection);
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
    int rv = uv_tcp_init_ex(all->loop, &listener->tcp, at.any.sa_family);
    if (rv < 0)
        free(listener);
    else if ((rv = start(all, &listener->tcp, &at, absent_ok)) < 0)
        uv_close((uv_handle_t *)&listener->tcp, on_closed);
    if (rv == UV_EADDRINUSE)
        return err_set(err, ERR_BUSY, "address %s is already in use", address);
    if (rv < 0)
        return err_set(err, ERR_UNAVAILABLE, "cannot listen on %s: %s", address, uv_strerror(rv));
    listener->tcp.data = all->owner;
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
        uv_close((uv_handle_t *)&listener->tcp, on_closed);
    }
}

int listen_set_port(const struct listen_set *all)
{
    union socket_address at;
    int len = sizeof(at);
    check(all->first && uv_tcp_getsockname(&all->first->tcp, &at.any, &len) == 0);
    return ntohs(at.v4.sin_port); /* at the same place in both families */
}
