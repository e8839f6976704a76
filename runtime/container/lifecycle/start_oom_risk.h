/* SPDX-License-Identifier: Apache-2.0 */
/*
 * start_oom_risk - whether a start could run out of memory. Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_CONTAINER_LIFECYCLE_START_OOM_RISK_H
#define WHERRY_RUNTIME_CONTAINER_LIFECYCLE_START_OOM_RISK_H

#include <stdbool.h>

struct container_spec;
struct runtime;

/* True for a container of a pod if its own limit, or what is left of its pod's, is so low that the
 * OCI runtime may be killed for it. Only then may the shim blame a failed start on an OOM kill,
 * because it often cannot tell whose kill that was. */
bool start_memory_is_tight(const struct runtime *rt, const struct container_spec *spec);

#endif
