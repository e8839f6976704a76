/* SPDX-License-Identifier: Apache-2.0 */
/*
 * run_once - the rules for work that must not be repeated: jobs, migrations and `docker run --rm`.
 *
 * A migration is a deploy hook (a job that runs before or after a deploy's other services), or a
 * service or job that another service of its stack waits for with service_completed_successfully.
 * These rules hold for all work that runs once:
 *
 * - Wherry lets it finish before a drain, a move, a backup or sleep. A migration also finishes
 *   before a newer deploy, which cancels the run of any other job.
 * - If its node goes silent, the node has RUN_ONCE_PATIENCE_MS to return before a second attempt.
 * - A run that has completed counts, whatever was asked of its task meanwhile. One that was stopped
 *   has failed, even if it exits with 0, and is never started again as if nothing had happened.
 * - Rollbacks leave it out. Once its deploy is undone, or the services that wait for it are rolled
 *   back, it is withdrawn: it starts again only with the next deploy, or if a person asks by name.
 *
 * Pure.
 */
#ifndef WHERRY_STORE_TASK_RUN_ONCE_H
#define WHERRY_STORE_TASK_RUN_ONCE_H

#include "store/model.h"

enum {
    RESTART_WINDOW_MS = 10000,    /* the default of restart_policy.window_ms */
    RUN_ONCE_PATIENCE_MS = 60000, /* enough for a daemon to restart */
};

/* Return how long a container of @spec must run for its start to count as successful, which resets
 * the count of restart attempts. */
int64_t spec_restart_window_ms(const struct spec *spec);

/* Return true if a task of @spec can complete, so that the service can be a migration. Returns
 * false if its tasks are restarted whenever they exit. */
bool spec_may_complete(const struct spec *spec);

/* Return true if exit code 0 completes a task of @spec, even though its restart condition is
 * RESTART_ANY. This is true for jobs. It is also true for a service without a restart setting and
 * without ports, because Compose files do not say which services only set something up. Set
 * @has_lasted if the task has ever run for the whole restart window: such a service then does not
 * complete. */
bool spec_completes(const struct spec *spec, bool has_lasted);

/* Return true if a task of @spec could run once and complete. Whether it really does shows only
 * afterwards, in revision.completed. Neither the rollback of a stack nor an automatic rollback
 * returns to such a revision. */
bool spec_may_be_one_shot(const struct spec *spec);

/* Return true if tasks of @spec wait for a migration. */
bool spec_awaits_migration(const struct spec *spec);

/* Return true if tasks of @dependent wait for the service @name of their stack to complete. */
bool spec_awaits_completion(const struct spec *dependent, const char *name);

/* Return true if @service is a migration. The @n @others are searched for services that wait for
 * it, and may be of any stack. */
bool service_is_migration(const struct service *service, const struct service *others, size_t n);

/* Return true if the current revision of @service came from a rollback, so that the service waits
 * for no migration. */
bool service_is_rolled_back(const struct service *service);

/* Return true if @service is withdrawn (see the top of this file), so that nothing of it may begin.
 * @others and @n are as for service_is_migration(). */
bool service_is_withdrawn(const struct service *service, const struct service *others, size_t n);

/* Return true if tasks of @spec run once whether or not another service waits for them. */
bool run_once_applies_to_spec(const struct spec *spec);

/* Return true if a task of @service with @spec runs only once. @spec may be from an earlier
 * revision. @others and @n are as for service_is_migration(). */
bool run_once_applies_to_service(const struct service *service, const struct spec *spec,
                                 const struct service *others, size_t n);

enum {
    UNLESS_WORKING_LEVEL = 11, /* the cluster feature level for change_task_end.unless_working */
};

/* Return true if the program of @task may be running. The task's row lags behind its node, so this
 * includes a task that is about to start. If the result is false, the node will not start run-once
 * work before the row has changed. */
bool task_may_be_working(const struct task *task);

#endif
