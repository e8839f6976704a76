/* SPDX-License-Identifier: Apache-2.0 */
/*
 * updater - the leader looks for newer images when x-wherry.update says so
 * (store/spec/auto_update.h).
 *
 * It looks for one service at a time, and not during that service's rollout. The state has the time
 * of the last look, so a time that was missed is made up for once. A look that failed is repeated
 * after a quarter of an hour. Loop thread.
 */
#ifndef WHERRY_NODE_AUTOMATION_UPDATE_UPDATER_H
#define WHERRY_NODE_AUTOMATION_UPDATE_UPDATER_H

struct daemon;

/* Begin. It is freed with free(), after the loop has ended. */
void updater_start(struct daemon *d);

#endif
