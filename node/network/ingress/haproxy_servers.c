/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps the servers of the running HAProxy in line with the tasks. It asks HAProxy which servers it
 * has. */
#include "node/network/ingress/haproxy_sync.h"

#include "base/base.h"
#include "base/net/netip.h"
#include "cluster/address.h"
#include "node/network/ingress/haproxy_relay.h"

#include <dirent.h>
#include <errno.h>
#include <sys/syscall.h>
#include <unistd.h>

enum {
    SINGLE_BACKENDS_MAX = 32, /* for more, one question about all of them is quicker */
};

/* A line of "show servers state". */
struct present {
    const char *backend, *name, *address;
    bool enabled;
    int weight;
    bool wanted;
};

static int compare_present(const void *left, const void *right)
{
    const struct present *a = left, *b = right;
    return strcmp(a->backend, b->backend) ?: strcmp(a->name, b->name);
}

/* The list is sorted by compare_present(). */
static size_t read_present(char *text, struct present **ret)
{
    enum {
        BACKEND = 1,
        NAME = 3,
        ADDRESS = 4,
        ADMIN_STATE = 6,
        WEIGHT = 7,
        FIELDS = 9
    };
    size_t n = 0;
    while (text) {
        char *f[FIELDS];
        if (haproxy_split(strsep(&text, "\n"), " ", f, FIELDS) < FIELDS ||
            (f[BACKEND][0] != 'r' && f[BACKEND][0] != 't'))
            continue;
        ARRAY_ADD(*ret, n) = (struct present){.backend = f[BACKEND],
                                              .name = f[NAME],
                                              .address = f[ADDRESS],
                                              .enabled = atoi(f[ADMIN_STATE]) == 0,
                                              .weight = atoi(f[WEIGHT]),
                                              .wanted = str_equal(f[NAME], HAPROXY_RELAY) ||
                                                        str_equal(f[NAME], HAPROXY_RELAY_REFUSAL)};
    }
    if (n > 0)
        qsort(*ret, n, sizeof(**ret), compare_present);
    return n;
}

/* --- tasks that serve ------------------------------------------------------------------------ */

static int enable(const struct runtime *rt, const char *backend,
                  const struct haproxy_server *server, bool sticky, const struct present *is,
                  struct err *err)
{
    int rv = 0;
    if (!is)
        rv = haproxy_tell(rt, "New server registered", err, "add server %s/%s %s weight %d",
                          backend, server->name, server->line, server->weight);
    else if (is->weight != server->weight)
        rv = haproxy_tell(rt, "", err, "set server %s/%s weight %d", backend, server->name,
                          server->weight);
    if (rv < 0 || (is && is->enabled))
        return rv;
    /* An added server has no cookie until they are all computed again. */
    if (sticky && haproxy_tell(rt, "", err, "enable dynamic-cookie backend %s", backend) < 0)
        return err->code;
    return haproxy_tell(rt, "", err, "enable server %s/%s", backend, server->name);
}

/* @kind is the first letter of the backend's name. */
static int enable_route(const struct runtime *rt, char kind, size_t number,
                        const struct route *route, bool weighted, struct present *present,
                        size_t present_n, struct err *err)
{
    size_t n;
    int rv = 0;
    cleanup_free struct haproxy_server *servers = haproxy_config_servers(route, &n);
    cleanup_free char *backend = str_printf("%c%zu", kind, number);
    for (size_t i = 0; i < n; i++) {
        const struct present key = {.backend = backend, .name = servers[i].name};
        struct present *is =
            present_n ? bsearch(&key, present, present_n, sizeof(key), compare_present) : NULL;
        if (!weighted)
            servers[i].weight = 0;
        if (is)
            is->wanted = true;
        if (rv == 0)
            rv =
                enable(rt, backend, &servers[i], *str_or_empty(route->spec->rules.sticky), is, err);
    }
    return rv;
}

/* --- tasks that left ------------------------------------------------------------------------- */

static bool is_lost(const struct routes *routes, const struct present *server)
{
    const char *node = strchr(server->name, ':');
    for (size_t i = 0; i < routes->lost_n && node; i++)
        if (routes->lost[i] == atoll(node + 1))
            return true;
    return false;
}

static bool is_connected_to(int fd, const char *address)
{
    union socket_address peer = {0};
    socklen_t len = sizeof(peer);
    struct in6_addr ip;
    if (getpeername(fd, &peer.any, &len) < 0 || !netip_parse(address, &ip))
        return false;
    if (peer.any.sa_family == AF_INET)
        return netip_is4(&ip) && peer.v4.sin_addr.s_addr == netip_to4(&ip).s_addr;
    return peer.any.sa_family == AF_INET6 && netip_equal(&peer.v6.sin6_addr, &ip);
}

/* A dead machine closes no connection, so requests would wait for their time-out. HAProxy's own
 * "shutdown sessions" fails them. When we shut its sockets instead, it sees a server that hung up,
 * and repeats the safe requests on another task. False: the kernel does not let us. */
static bool hang_up(pid_t pid, const char *address)
{
    cleanup_free char *path = str_printf("/proc/%d/fd", pid);
    cleanup_close int pid_fd = (int)syscall(SYS_pidfd_open, pid, 0);
    DIR *dir = opendir(path);
    bool allowed = false;
    for (struct dirent *e; dir && (e = readdir(dir));) {
        cleanup_close int fd = (int)syscall(SYS_pidfd_getfd, pid_fd, atoi(e->d_name), 0);
        allowed |= fd >= 0;
        if (fd >= 0 && is_connected_to(fd, address))
            shutdown(fd, SHUT_RDWR);
    }
    if (dir)
        closedir(dir);
    return allowed;
}

/* Returns false if the server still has connections: a later sync deletes it. */
static bool drop(const struct runtime *rt, pid_t pid, const struct present *server, bool lost)
{
    struct err busy;
    if (haproxy_tell(rt, "Server deleted", &busy, "del server %s/%s", server->backend,
                     server->name) == 0)
        return true;
    if (lost && !hang_up(pid, server->address))
        haproxy_tell(rt, "", &busy, "shutdown sessions server %s/%s", server->backend,
                     server->name);
    return false;
}

static bool has_changed(const struct haproxy_backend *backend)
{
    return backend->route ? !backend->route->is_unchanged : backend->in_use;
}

static bool has_few_changes(const struct haproxy_backends *backends)
{
    size_t n = 0;
    for (size_t i = 0; i < backends->n; i++)
        n += has_changed(&backends->items[i]);
    return n <= SINGLE_BACKENDS_MAX;
}

static int ask_about_changed(const struct runtime *rt, const struct haproxy_backends *backends,
                             struct buf *state, struct err *err)
{
    cleanup_buf struct buf question = BUF_INIT;
    for (size_t i = 0; i < backends->n; i++)
        if (has_changed(&backends->items[i]))
            buf_printf(&question, "%sshow servers state r%zu; show servers state t%zu",
                       question.len > 0 ? "; " : "", i, i);
    return question.len > 0 ? haproxy_ask(rt, question.data, state, err) : 0;
}

int haproxy_sync_servers(const struct runtime *rt, struct haproxy_memory *memory,
                         const struct haproxy_backends *backends, const struct routes *routes,
                         struct haproxy_usage *usage, struct err *err)
{
    cleanup_buf struct buf state = BUF_INIT;
    cleanup_free struct present *present = NULL;
    const bool only_changed = memory->is_trusted && has_few_changes(backends);
    int rv = only_changed ? ask_about_changed(rt, backends, &state, err)
                          : haproxy_ask(rt, "show servers state", &state, err);
    memory->is_trusted = false;
    if (rv < 0)
        return rv;
    size_t n = read_present(state.data, &present);
    bool has_relay = false, dropped = true; /* a process of 0.9.0 serves on if its reload failed */
    for (size_t i = 0; i < n; i++)
        has_relay |= str_equal(present[i].name, HAPROXY_RELAY);
    for (size_t i = 0; i < backends->n; i++) {
        const struct route *route = backends->items[i].route;
        if (only_changed && !has_changed(&backends->items[i]))
            continue;
        if (route && has_relay && enable_route(rt, 't', i, route, true, present, n, err) < 0)
            rv = err->code;
        if (route && enable_route(rt, 'r', i, route, !has_relay, present, n, err) < 0)
            rv = err->code;
    }
    for (size_t i = 0; i < n; i++)
        if (!present[i].wanted && present[i].enabled &&
            haproxy_tell(rt, "", err, "disable server %s/%s", present[i].backend, present[i].name) <
                0)
            rv = err->code;
    for (size_t i = 0; i < n; i++)
        if (!present[i].wanted)
            dropped &= drop(rt, backends->pid, &present[i], is_lost(routes, &present[i]));
    memory->is_trusted = dropped && rv == 0;
    return !dropped && haproxy_usage_read(rt, usage, err) < 0 ? err->code : rv;
}
