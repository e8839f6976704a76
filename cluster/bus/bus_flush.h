/* SPDX-License-Identifier: Apache-2.0 */
/*
 * bus_flush - sends messages before the loop blocks. Otherwise they leave in its next turn.
 */
#ifndef WHERRY_CLUSTER_BUS_BUS_FLUSH_H
#define WHERRY_CLUSTER_BUS_BUS_FLUSH_H

#include <stdint.h>

struct bus;

/* Write the control messages that wait for node @id, as far as the kernel takes them now. This runs
 * no callback, so it may be called from anywhere on the loop's thread. */
void bus_flush(struct bus *bus, int64_t id);

#endif
