/* SPDX-License-Identifier: Apache-2.0 */
/*
 * service_state - how many tasks of a service are as they should be, and its state in a word: the
 * same wherever it is shown. Pure.
 */
#ifndef WHERRY_CLI_SERVICE_SERVICE_STATE_H
#define WHERRY_CLI_SERVICE_SERVICE_STATE_H

#include <stdbool.h>
#include <stdint.h>

struct service_info;

/* Of its replicas, those that serve or have completed: whichever revision they run, and at most
 * all, though during an update a slot may have two tasks. Of a job those that completed. */
int64_t service_state_is_healthy(const struct service_info *service);

/* True when all there is to do is done: of a job, and of a service that is not restarted. */
bool service_state_is_complete(const struct service_info *service);

/* Its condition, "running", "failing", "complete" … Borrowed. */
const char *service_state_text(const struct service_info *service);

#endif
