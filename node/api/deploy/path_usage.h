/* SPDX-License-Identifier: Apache-2.0 */
/*
 * path_usage - lists the paths that the services of all stacks write to, and the paths that they
 * have copies of.
 */
#ifndef WHERRY_NODE_API_DEPLOY_PATH_USAGE_H
#define WHERRY_NODE_API_DEPLOY_PATH_USAGE_H

struct api_call;
struct files_look_reply;

/* Fill @reply->uses, from the stacks that the caller of @c may see. Loop thread. */
void files_uses_list(const struct api_call *c, struct files_look_reply *reply);

#endif
