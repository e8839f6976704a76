/* SPDX-License-Identifier: Apache-2.0 */
/*
 * tc_hooks - attach the BPF programs of the network fast path (flow_programs.h) to devices, as tc
 * filters of priority 8700.
 *
 * The veths and the VXLAN and WireGuard devices have a clsact qdisc with shared filter blocks, so a
 * new container takes one netlink request. The node's network interface (the "link") gets a
 * separate filter, but only if no other program has an ingress filter there. A device that has
 * another program's ingress qdisc is left alone. @nl is a route socket.
 *
 * A device briefly drops outgoing packets when it gains or loses a qdisc. Filters change without
 * any loss.
 */
#ifndef WHERRY_RUNTIME_NET_FASTPATH_TC_HOOKS_H
#define WHERRY_RUNTIME_NET_FASTPATH_TC_HOOKS_H

#include <stdint.h>

struct ebpf_program;
struct err;
struct flow_programs;
struct netdev;
struct netdevs;
struct netlink;

/*
 * Queue a request on @nl that adds the clsact qdisc to our device @dev; the caller flushes @nl.
 * Without this call, tc_hooks_sync() adds the qdisc later.
 */
void tc_hooks_prepare(struct netlink *nl, const struct netdev *dev);

/* Attach @programs where they are missing: to our devices among @devs, and to the device @link,
 * which may be "". Detach the programs from all other devices. @ret_hooked must be empty, and
 * receives the devices that have the programs. The caller releases @ret_hooked, even after an
 * error. */
int tc_hooks_sync(struct netlink *nl, const struct netdevs *devs, const char *link,
                  const struct flow_programs *programs, struct netdevs *ret_hooked,
                  struct err *err);

/* Make any @program our filter for the IPv4 packets that the device @index receives, or with
 * @egress sends. This flushes @nl. */
int tc_hooks_attach(struct netlink *nl, uint32_t index, bool egress,
                    const struct ebpf_program *program, struct err *err);

/* Detach the programs from all devices, even if another process attached them. Set @returning if
 * they will be attached again. The link then keeps its qdisc, and the program "translate" stays,
 * because it keeps no state and other nodes may still rely on it. */
int tc_hooks_clear(struct netlink *nl, bool returning, struct err *err);

#endif
