/* SPDX-License-Identifier: Apache-2.0 */
/*
 * usage_sampler - records the CPU, memory, network and disk use of this machine and of each service
 * that runs on it, in memory.
 *
 * Sampling starts at the first query and stops after 30 days without a query, so a node whose
 * graphs nobody looks at pays nothing. Loop thread.
 */
#ifndef WHERRY_NODE_FRONTEND_UI_USAGE_SAMPLER_H
#define WHERRY_NODE_FRONTEND_UI_USAGE_SAMPLER_H

#include "cluster/api/api_ui.h"

struct caller;
struct daemon;
struct sampler;

/* Fill @ret with the current use and the history of the stack or service request->name, or of the
 * machine if the name is empty. Stacks that @caller may not see are left out. The caller releases
 * @ret with record_release(). */
void usage_sampler_ask(struct daemon *d, const struct caller *caller,
                       const struct usage_request *request, struct usage_reply *ret);

#endif
