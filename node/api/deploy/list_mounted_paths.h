/* SPDX-License-Identifier: Apache-2.0 */
/*
 * list_mounted_paths - lists the host paths that services write to, and the project paths from
 * which a deploy copied files for services to mount.
 */
#ifndef WHERRY_NODE_API_DEPLOY_LIST_MOUNTED_PATHS_H
#define WHERRY_NODE_API_DEPLOY_LIST_MOUNTED_PATHS_H

struct api_call;
struct files_look_reply;

/* List these paths in @reply->uses, for all stacks that the caller of @c may see. Loop thread. */
void files_uses_list(const struct api_call *c, struct files_look_reply *reply);

#endif
