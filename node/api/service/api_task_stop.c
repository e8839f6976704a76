/* SPDX-License-Identifier: Apache-2.0 */
/* task.stop: stop a task of a service until it is started again. */
#include "node/api/api.h"

void api_task_stop(struct api_call *c, const void *request)
{
    api_propose(c, CHANGE_TASK_STOP, request);
}
