/* SPDX-License-Identifier: Apache-2.0 */
/*
 * diagnose_rollout - how far the rollout of a service is, what it waits for, and what undoes it.
 * Pure.
 */
#ifndef WHERRY_NODE_MONITOR_STATUS_DIAGNOSE_ROLLOUT_H
#define WHERRY_NODE_MONITOR_STATUS_DIAGNOSE_ROLLOUT_H

#include "scheduler/scheduler.h"

struct rollout_progress {
    int64_t updated; /* tasks of the service's revision that serve */
    int64_t wanted;
    char waits_for[320]; /* "waits for app.web.2 to be healthy" */
};

/* Fill @ret for @service of @view, of which @plan was made. Returns false if the service has no
 * rollout that is under way or paused, or if all its tasks are new and work. */
bool diagnose_rollout(const struct view *view, const struct plan *plan,
                      const struct service *service, struct rollout_progress *ret);

/* Return what to pass to 'wherry rollback' to undo the revision of @service, as a new string. That
 * is its stack if other services would otherwise stay at a release that has failed, or if the
 * service is a migration, which would run again. */
char *diagnose_rollout_undo(const struct view *view, const struct service *service);

#endif
