/* SPDX-License-Identifier: Apache-2.0 */
/*
 * run_once - the rules for work that must not be repeated: jobs, migrations and `docker run --rm`.
 *
 * A migration is a hook of a deploy, or a service or job that another service of its stack waits
 * for, with service_completed_successfully. These rules hold for all such work:
 *
 * - Wherry lets it finish before a drain, a move, a backup or sleep. A migration also finishes
 *   before a newer deploy, which cancels the run of any other job.
 * - If its node goes silent, it gets RUN_ONCE_PATIENCE_MS to come back before a second attempt.
 * - A run that has completed counts, whatever was asked of its task meanwhile. One that was stopped
 *   has failed, even if it exits with 0, and is never started again as if nothing had happened.
 * - Rollbacks leave it out. Once the services that wait for a migration are rolled back, it is
 *   withdrawn: it starts again only with the next deploy, or if a person restarts it by name.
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

/* Return how long a run of @spec must last to count as more than an attempt. */
int64_t spec_restart_window_ms(const struct spec *spec);

/* Return false if tasks of @spec are restarted whenever they exit, so that it is no migration. */
bool spec_may_complete(const struct spec *spec);

/* Return true if an exit with 0 completes a task of @spec in spite of RESTART_ANY. This applies to
 * jobs. It also applies to a service without a restart setting and without ports, unless one of its
 * runs @has_lasted for the restart window. Files for Docker Compose do not say which services only
 * set something up. */
bool spec_completes(const struct spec *spec, bool has_lasted);

/* Return true if a task of @spec could complete. Whether it does shows only afterwards, in
 * revision.completed. Neither a stack's rollback nor an automatic one returns to such a revision.
 */
bool spec_may_be_one_shot(const struct spec *spec);

/* Return true if tasks of @spec wait for a migration. */
bool spec_awaits_migration(const struct spec *spec);

/* Return true if tasks of @dependent wait for the service @name of their stack to complete. */
bool spec_awaits_completion(const struct spec *dependent, const char *name);

/* Return true if @service is a migration. The @n @others may be of any stack. */
bool service_is_migration(const struct service *service, const struct service *others, size_t n);

/* Return true if the release of @service came from a rollback, so that it waits for no migration.
 */
bool service_is_rolled_back(const struct service *service);

/* Return true if @service is a withdrawn migration that is no job. The @n @others are as above. */
bool service_is_withdrawn(const struct service *service, const struct service *others, size_t n);

/* Return true if tasks of @spec run once whether or not another service waits for them. */
bool spec_runs_once(const struct spec *spec);

/* Return true if a task of @service with @spec, which may be an earlier revision's, runs once. The
 * @n @others are as above. */
bool service_runs_once(const struct service *service, const struct spec *spec,
                       const struct service *others, size_t n);

enum {
    UNLESS_WORKING_LEVEL = 11, /* of change_task_end.unless_working */
};

/* Return true if the program of @task may be running. Its row lags behind its node, so that
 * includes a task that is on its way to a start. If this is false, its node starts work that runs
 * once only after the row has changed. */
bool task_may_be_working(const struct task *task);

#endif
