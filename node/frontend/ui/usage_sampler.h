/* SPDX-License-Identifier: Apache-2.0 */
/*
 * usage_sampler - keeps samples of this machine and of each service that runs on it, in memory.
 *
 * It starts when it is first asked and ends after 30 days without a question, so a node whose
 * graphs nobody looks at pays nothing. Loop thread.
 */
#ifndef WHERRY_NODE_FRONTEND_UI_USAGE_SAMPLER_H
#define WHERRY_NODE_FRONTEND_UI_USAGE_SAMPLER_H

#include "cluster/api/api_ui.h"

struct caller;
struct daemon;
struct sampler;

/* Answer @request with what @caller may see. Release *@ret as a record. */
void usage_sampler_ask(struct daemon *d, const struct caller *caller,
                       const struct usage_request *request, struct usage_reply *ret);

#endif
