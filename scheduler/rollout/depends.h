/* SPDX-License-Identifier: Apache-2.0 */
/*
 * depends - whether what a service depends on is there.
 */
#ifndef WHERRY_SCHEDULER_ROLLOUT_DEPENDS_H
#define WHERRY_SCHEDULER_ROLLOUT_DEPENDS_H

#include "scheduler/lookup.h"

enum {
    WAITS_FOR_BYTES = sizeof(((struct unplaced *)0)->waits_for),
};

/* True when everything that @service depends on is there. Else @ret_waits_for, of WAITS_FOR_BYTES,
 * names the first thing that is not: "app.db to be healthy".
 *
 * A service that was scaled to 0 holds nobody up. Once something of @service has run, it no longer
 * waits: moving and scaling must not hang on a neighbour's bad day. (A job asks anew for every
 * revision.) */
bool depends_let_start(const struct lookup *lookup, const struct service_tasks *service,
                       char *ret_waits_for);

/* True when a new revision of @service may replace tasks that run: jobs that it wants completed
 * are, and dependencies that are new or being updated meet their condition. One that is merely
 * down holds no update up. Same output as depends_let_start(). */
bool depends_let_update(const struct lookup *lookup, const struct service_tasks *service,
                        char *ret_waits_for);

/* When a dependency of @service last made progress: INT64_MAX while one is updated or runs to
 * completion; 0 if it has none, or all have failed. Waiting for one is no failure of a rollout. */
int64_t depends_progress_ms(const struct lookup *lookup, const struct service_tasks *service);

/* Return a migration that depends on @service and is running now, or NULL. */
const struct service *depends_running_migration(const struct lookup *lookup,
                                                const struct service *service);

#endif
