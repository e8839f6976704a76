/* SPDX-License-Identifier: Apache-2.0 */
/*
 * packet_hold - keep the requests for a stopped container until it listens again.
 *
 * Rules in the container's own network namespace drop new TCP connections and UDP datagrams for its
 * ports, so that the kernel does not refuse them, and send a copy of each packet to this process
 * (nfnetlink_log). packet_hold_release() delivers the copies. The rules outlive this process; if it
 * exits, the copies are lost and TCP clients retransmit.
 *
 * Everything blocks briefly; one thread at a time.
 */
#ifndef WHERRY_RUNTIME_NET_PACKET_HOLD_H
#define WHERRY_RUNTIME_NET_PACKET_HOLD_H

#include <stddef.h>
#include <stdint.h>

struct err;
struct packet_hold;

enum {
    HELD_PORTS_MAX = 64,
};

struct held_ports {
    struct held_port {
        uint8_t protocol; /* IPPROTO_TCP or IPPROTO_UDP */
        uint16_t port;
    } list[HELD_PORTS_MAX];
    size_t n;
};

/* Start holding the packets that arrive for @ports from outside the network namespace at the path
 * @netns. */
int packet_hold_begin(const char *netns, const struct held_ports *ports, struct packet_hold **ret,
                      struct err *err);

/* Return a descriptor that is readable while a packet is held. The caller must not close it. */
int packet_hold_fd(const struct packet_hold *hold);

/* True while a packet is held. */
bool packet_hold_has_any(const struct packet_hold *hold);

/* Remove the rules from @netns, and deliver the packets in @hold. Pass a NULL @hold to remove the
 * rules that an earlier process left. */
int packet_hold_release(const char *netns, struct packet_hold *hold, struct err *err);

/* Free @hold, which may be NULL, and discard its packets. The rules stay. */
void packet_hold_free(struct packet_hold *hold);

#endif
