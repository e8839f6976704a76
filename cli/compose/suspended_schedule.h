/* SPDX-License-Identifier: Apache-2.0 */
/* suspended_schedule - a cron schedule that never fires (February 30), for suspended jobs. Removing
 * the schedule would not suspend a job, because a job without a schedule runs when it is deployed.
 */
#ifndef WHERRY_CLI_COMPOSE_SUSPENDED_SCHEDULE_H
#define WHERRY_CLI_COMPOSE_SUSPENDED_SCHEDULE_H

#define COMPOSE_SCHEDULE_NEVER "0 0 30 2 *"

#endif
