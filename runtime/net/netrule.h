/* SPDX-License-Identifier: Apache-2.0 */
/*
 * netrule - keep our routing rules in place, and ahead of those of VPNs.
 *
 * A VPN's rules send nearly all packets to its own table. No fixed priority comes before all of
 * them, because wg-quick puts its rules ahead of whatever it finds. So ours move: they come just
 * before the first foreign rule that selects a table, and return to CLAIM_PRIORITY when that is
 * gone. They match only our marks and our addresses.
 */
#ifndef WHERRY_RUNTIME_NET_NETRULE_H
#define WHERRY_RUNTIME_NET_NETRULE_H

#include "runtime/net/netplan.h"

struct netlink;

/* Make our rules those in @wanted. New rules are added before old ones are deleted. With @ahead,
 * they move ahead of foreign rules. Rules of the kind NET_RULE_RANGE are left out while no foreign
 * rule comes before the main table. */
int netrule_sync(struct netlink *nl, const struct net_rule *wanted, size_t wanted_n, bool ahead,
                 struct err *err);

#endif
