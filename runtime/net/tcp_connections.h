/* SPDX-License-Identifier: Apache-2.0 */
/*
 * tcp_connections - the TCP connections that a container's servers have accepted from outside,
 * with the kernel's counters of each (sock_diag(7), tcp(7)).
 *
 * Blocks for some milliseconds; any thread.
 */
#ifndef WHERRY_RUNTIME_NET_TCP_CONNECTIONS_H
#define WHERRY_RUNTIME_NET_TCP_CONNECTIONS_H

#include <stddef.h>
#include <stdint.h>

struct err;

struct tcp_connection {
    uint64_t id;                /* unique: the kernel never reuses an ID */
    uint16_t port, client_port; /* the container's port, and the port at the other end */
    /* The bytes that the container has not read yet, and those that it has written and the peer has
     * not acknowledged. */
    uint32_t unread_bytes, unacked_bytes;
    uint32_t segments_in, segments_out; /* segments with data since the connection opened */
    /* The time since data was last received, since data was last sent, and since an acknowledgement
     * was last received. The kernel counts in ticks of 1 to 10 ms. If the event has never happened,
     * the time is the connection's age. */
    uint32_t received_ago_ms, sent_ago_ms, acked_ago_ms;
    uint32_t acks_in;    /* segments without data, after the handshake */
    uint8_t retransmits; /* consecutive retransmissions */
    /* The kernel has stopped delaying acknowledgements to send them with a response, which happens
     * when the server responds too slowly. Only filled in if data was last received and last sent
     * in the same tick. */
    bool response_late;
    bool peer_closed;        /* the peer has sent its FIN */
    uint32_t inode;          /* of the socket */
    bool outgoing, loopback; /* set only by tcp_connections_read_all() */
};

/* List the accepted connections in the network namespace at the path @netns. The caller frees
 * *@ret. Fails on a kernel without tcp_diag. */
int tcp_connections_read(const char *netns, struct tcp_connection **ret, size_t *ret_n,
                         struct err *err);

/* Like tcp_connections_read(), but also list the container's outgoing connections and its
 * connections over localhost. */
int tcp_connections_read_all(const char *netns, struct tcp_connection **ret, size_t *ret_n,
                             struct err *err);

#endif
