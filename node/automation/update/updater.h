/* SPDX-License-Identifier: Apache-2.0 */
/*
 * updater - the leader looks for newer images on the schedule that a service sets in
 * x-wherry.update (store/spec/auto_update.h).
 *
 * It checks one service at a time, and not during that service's rollout. The cluster state records
 * the time of the last check, so if scheduled checks were missed, one check runs late in their
 * place. A failed check is repeated after 15 minutes. Loop thread.
 */
#ifndef WHERRY_NODE_AUTOMATION_UPDATE_UPDATER_H
#define WHERRY_NODE_AUTOMATION_UPDATE_UPDATER_H

struct daemon;

/* Start the background loop that runs the checks. The daemon frees it after the event loop has
 * ended. */
void updater_start(struct daemon *d);

#endif
