/* SPDX-License-Identifier: Apache-2.0 */
/*
 * commit_changes - the Dockerfile instructions that `docker commit` and `docker import` take as
 * --change.
 */
#ifndef WHERRY_NODE_FRONTEND_DOCKER_IMAGE_COMMIT_CHANGES_H
#define WHERRY_NODE_FRONTEND_DOCKER_IMAGE_COMMIT_CHANGES_H

#include <jansson.h>

struct docker_request;
struct err;

/* Apply the "changes" parameters of @q to @config, an object with the keys of an image's config.
 * On failure some of them may have been applied. */
int docker_apply_changes(const struct docker_request *q, json_t *config, struct err *err);

#endif
