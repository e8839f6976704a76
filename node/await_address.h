/* SPDX-License-Identifier: Apache-2.0 */
/*
 * await_address - a member whose machine has no address yet waits for it: by DHCP or Wi-Fi it comes
 * late.
 *
 * Meanwhile calls are answered with what is waited for (repair_text()), and containers run on. Loop
 * thread.
 */
#ifndef WHERRY_NODE_AWAIT_ADDRESS_H
#define WHERRY_NODE_AWAIT_ADDRESS_H

struct daemon;
struct err;

/* Have @start make this machine the member that it is: now, or as soon as it has its address. What
 * fails later than now stops the daemon. */
int await_address(struct daemon *d, int (*start)(struct daemon *d, struct err *err),
                  struct err *err);

#endif
