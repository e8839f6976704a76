/* SPDX-License-Identifier: Apache-2.0 */
/*
 * injector - make a packet arrive on one of this node's links, as if it had come from outside.
 *
 * A firewall treats a packet by the link that it comes from, so one that the node sends to itself
 * would show little. The injector is a BPF program that is never attached. The kernel runs it on a
 * packet of ours (BPF_PROG_TEST_RUN), and it passes a copy to the link's receiving side.
 */
#ifndef WHERRY_RUNTIME_NET_PROBE_INJECTOR_H
#define WHERRY_RUNTIME_NET_PROBE_INJECTOR_H

#include <stddef.h>
#include <stdint.h>

struct err;
struct netdev;

/* Load the program. Returns a descriptor for the caller to close, or a negative error code, as in
 * an unprivileged container. */
int injector_open(struct err *err);

/* Make the IP @packet of @len bytes arrive on @link. If the link has MACs, the sender has that of
 * the tunnel device of the node @sender_id. */
int injector_send(int fd, const struct netdev *link, uint32_t sender_id, const uint8_t *packet,
                  size_t len, struct err *err);

#endif
