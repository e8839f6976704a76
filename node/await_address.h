/* SPDX-License-Identifier: Apache-2.0 */
/*
 * await_address - delays the start of a node until its machine has an IP address, which can take a
 * while with DHCP or Wi-Fi.
 *
 * Meanwhile, API calls are answered with a message that says what the node is waiting for
 * (repair_text()), and containers keep running. Loop thread.
 */
#ifndef WHERRY_NODE_AWAIT_ADDRESS_H
#define WHERRY_NODE_AWAIT_ADDRESS_H

struct daemon;
struct err;

/* Call @start, which starts the node, now or as soon as the machine has its address. If @start
 * fails after this function has returned, the daemon stops. */
int await_address(struct daemon *d, int (*start)(struct daemon *d, struct err *err),
                  struct err *err);

#endif
