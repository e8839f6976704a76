/* SPDX-License-Identifier: Apache-2.0 */
/* schedule_never - a cron schedule that never fires, for suspended jobs. A job without a schedule
 * would run at the deploy. */
#ifndef WHERRY_CLI_COMPOSE_SUSPENDED_SCHEDULE_H
#define WHERRY_CLI_COMPOSE_SUSPENDED_SCHEDULE_H

#define COMPOSE_SCHEDULE_NEVER "0 0 30 2 *"

#endif
