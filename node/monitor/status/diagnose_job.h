/* SPDX-License-Identifier: Apache-2.0 */
/*
 * diagnose_job - report jobs whose work does not get done.
 *
 * A job is a service that runs to completion, once or on a schedule. A "finding" is a problem that
 * `wherry status` shows. @view is the scheduler's copy of the cluster's state. Pure.
 */
#ifndef WHERRY_NODE_MONITOR_STATUS_DIAGNOSE_JOB_H
#define WHERRY_NODE_MONITOR_STATUS_DIAGNOSE_JOB_H

#include "node/monitor/status/diagnose.h"

/* Add a finding to @to if the last run of @job failed or was missed, or if its runs are replaced
 * before they finish. Returns true if a finding was added. */
bool diagnose_job_result(const struct view *view, const struct service *job,
                         struct health_reply *to);

/* Add a finding to @to if a run of @job takes unusually long and keeps later runs from starting.
 * Returns true if a finding was added. */
bool diagnose_job_overrun(const struct view *view, const struct service *job,
                          struct health_reply *to);

/* Return the newest run of @job that was not skipped, or NULL if there is none. */
const struct job_run *diagnose_job_last_run(const struct view *view, const struct service *job);

#endif
