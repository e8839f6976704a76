/* SPDX-License-Identifier: Apache-2.0 */
/*
 * updater - the leader looks for newer images when x-wherry.update says so
 * (store/spec/auto_update.h).
 *
 * It checks one service at a time, and not during that service's rollout. The state has the time of
 * the last check, so a missed check is made up for once. A failed check is repeated after 15
 * minutes. Loop thread.
 */
#ifndef WHERRY_NODE_AUTOMATION_UPDATE_UPDATER_H
#define WHERRY_NODE_AUTOMATION_UPDATE_UPDATER_H

struct daemon;

/* Start the controller, which the daemon frees after the loop has ended. */
void updater_start(struct daemon *d);

#endif
