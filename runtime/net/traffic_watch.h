/* SPDX-License-Identifier: Apache-2.0 */
/*
 * traffic_watch - notice that a request reaches a container, without intercepting the
 * request.
 *
 * A watch is a packet socket (packet(7)) on each device of the container's network namespace, with
 * a filter that lets only packets of interest through. So the watch sees packets whichever way they
 * came, and needs no firewall rules or routes on the node. Acknowledgements, TCP keepalives, pings,
 * broadcasts, the probes of nodes and traffic to ignored ports never count.
 *
 * One thread at a time.
 */
#ifndef WHERRY_RUNTIME_NET_TRAFFIC_WATCH_H
#define WHERRY_RUNTIME_NET_TRAFFIC_WATCH_H

#include <stddef.h>
#include <stdint.h>

struct err;

enum {
    TRAFFIC_DEVICES_MAX = 40,
    TRAFFIC_IGNORED_MAX = 16,
};

/* Which packets count as traffic. Each kind includes the kinds before it. */
enum traffic_kind {
    /* From outside: new TCP connections, TCP data to ports below the ephemeral range, and UDP
     * other than DNS responses. */
    TRAFFIC_REQUESTS,
    TRAFFIC_DATA,  /* any data: responses too, and over the loopback device */
    TRAFFIC_CLOSE, /* the end of a TCP connection */
};

struct traffic_filter {
    enum traffic_kind kind;
    uint16_t ignored[TRAFFIC_IGNORED_MAX]; /* destination ports */
    size_t ignored_n;
};

struct traffic_watch {
    int fd; /* readable while traffic_watch_take() would return true */
    int sockets[TRAFFIC_DEVICES_MAX];
    bool is_loopback[TRAFFIC_DEVICES_MAX];
    size_t sockets_n;
};

/* True if @port is one of the ignored ports of @filter. */
bool traffic_filter_ignores(const struct traffic_filter *filter, uint16_t port);

/* Watch the devices that are up in the namespace at @netns. Blocks briefly. */
int traffic_watch_open(const char *netns, const struct traffic_filter *filter,
                       struct traffic_watch **ret, struct err *err);

/* Use @filter from now on. No packet goes unseen in between. */
int traffic_watch_set(struct traffic_watch *watch, const struct traffic_filter *filter,
                      struct err *err);

/* True if traffic has come since the last call, or a device has gone. Does not block. */
bool traffic_watch_take(struct traffic_watch *watch);

/* Return true while all watched devices still exist. */
bool traffic_watch_is_whole(const struct traffic_watch *watch);

/* Close and free @watch, which may be NULL. Blocks for tens of milliseconds per device, unless
 * another process also has the sockets open. */
void traffic_watch_free(struct traffic_watch *watch);

#endif
