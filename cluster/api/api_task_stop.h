/* SPDX-License-Identifier: Apache-2.0 */
/*
 * api_task_stop - the request of task.stop, which stops one task or starts it again.
 *
 * api.h does not include this file, so that commands do not depend on all of store/change.h.
 *
 * The methods, as request -> reply:
 *
 *     task.stop  change_task_stop -> empty
 *
 * The node submits the request unchanged to the cluster's state. @task_id names the task, which
 * stays stopped until a request with @start. @grace_ms is the time that the task gets to exit (0:
 * its service's grace period; -1: no time). The call fails with ERR_CONFLICT if the task has ended
 * or is about to, and with ERR_INVALID if it belongs to a job or is a standalone container.
 */
#ifndef WHERRY_CLUSTER_API_API_TASK_STOP_H
#define WHERRY_CLUSTER_API_API_TASK_STOP_H

#include "store/change.h"

#endif
