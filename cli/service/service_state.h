/* SPDX-License-Identifier: Apache-2.0 */
/*
 * service_state - summarize a service's health and state, so that all commands agree. Pure.
 */
#ifndef WHERRY_CLI_SERVICE_SERVICE_STATE_H
#define WHERRY_CLI_SERVICE_SERVICE_STATE_H

#include <stdint.h>

struct service_info;

/* Return how many replicas are healthy or have completed, whichever revision they run. The result
 * is at most the replica count, although a replica may have two tasks during an update. For a job,
 * return how many tasks have completed. */
int64_t service_state_healthy_count(const struct service_info *service);

/* True when a job, or a service that is not restarted, has completed all its work. */
bool service_state_is_complete(const struct service_info *service);

/* Return the state as a short text, such as "running", "failing" or "complete". The caller must not
 * free it. */
const char *service_state_text(const struct service_info *service);

#endif
