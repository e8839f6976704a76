/* SPDX-License-Identifier: Apache-2.0 */
/*
 * nflog - receive the packets that a rule copies to a group of nfnetlink_log.
 */
#ifndef WHERRY_RUNTIME_NET_FIREWALL_NFLOG_H
#define WHERRY_RUNTIME_NET_FIREWALL_NFLOG_H

#include <stddef.h>
#include <stdint.h>

struct err;

struct nflog_packet {
    uint8_t *data; /* from the IP header on */
    size_t len;
    uint32_t in, out; /* the indexes of its devices, or 0 */
};

/* The packet is borrowed, and its data may be changed. */
typedef void (*nflog_cb)(void *arg, const struct nflog_packet *packet);

/* Subscribe to @group in the calling thread's network namespace. Returns a descriptor for the
 * caller to poll and close, or a negative error code. */
int nflog_open(uint16_t group, struct err *err);

/* Call @cb with each packet that is waiting at @fd. Does not block. */
void nflog_read(int fd, nflog_cb cb, void *arg);

#endif
