/* SPDX-License-Identifier: Apache-2.0 */
/*
 * announcer - answers the multicast DNS queries of 'wherry node join' and 'wherry node discover'.
 *
 * A daemon that is in no cluster answers that it is waiting to join. A node of a cluster answers
 * with its address, but only while its cluster has a valid join token. At all other times there is
 * no socket and no timer. Packets are sent only in response to a query. Loop thread.
 */
#ifndef WHERRY_NODE_CLUSTER_DISCOVERY_ANNOUNCER_H
#define WHERRY_NODE_CLUSTER_DISCOVERY_ANNOUNCER_H

struct daemon;

/* Start, update or stop the announcements, as the daemon's state requires. Call it when the daemon
 * starts or stops, and when its membership, its addresses or the cluster's tokens have changed. */
void announcer_refresh(struct daemon *d);

#endif
