/* SPDX-License-Identifier: Apache-2.0 */
/*
 * commit_changes - the Dockerfile instructions that `docker commit` and `docker import` take
 * as
 * --change.
 */
#ifndef WHERRY_NODE_FRONTEND_DOCKER_IMAGE_COMMIT_CHANGES_H
#define WHERRY_NODE_FRONTEND_DOCKER_IMAGE_COMMIT_CHANGES_H

#include <jansson.h>

struct docker_request;
struct err;

/* Apply the "changes" query parameters of @q to @config, a JSON object with the keys of an image's
 * config. Returns 0, or a negative code with @err set if an instruction is invalid. Earlier
 * instructions may have been applied by then. */
int commit_changes_apply(const struct docker_request *q, json_t *config, struct err *err);

#endif
