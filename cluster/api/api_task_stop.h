/* SPDX-License-Identifier: Apache-2.0 */
/*
 * api_task_stop - the request of task.stop, which is the change itself: struct change_task_stop.
 *
 * api.h leaves it out, so that commands do not depend on all kinds of change.
 */
#ifndef WHERRY_CLUSTER_API_API_TASK_STOP_H
#define WHERRY_CLUSTER_API_API_TASK_STOP_H

#include "store/change.h"

#endif
