/* SPDX-License-Identifier: Apache-2.0 */
/*
 * build_job - a build that waits, runs or has just ended, with its newest output.
 *
 * Loop thread.
 */
#ifndef WHERRY_NODE_IMAGE_BUILDS_BUILD_JOB_H
#define WHERRY_NODE_IMAGE_BUILDS_BUILD_JOB_H

#include "cluster/api/api_build.h"

struct build_job;
struct caller;
struct daemon;
struct egress_rule;

/* Queue a build of a copy of @order, whose result is called @name, and return its id (borrowed).
 * It may start from the images that @caller may use, and its steps are under a copy of @rule. NULL
 * when too many wait already. */
const char *build_job_start(struct daemon *d, const struct caller *caller,
                            const struct build_order *order, const char *name,
                            const struct egress_rule *rule);

/* The job @id, or NULL. Valid until the loop goes on. */
struct build_job *build_job_find(const char *id);

/* The stack that @job builds for. */
const char *build_job_stack(const struct build_job *job);

/* Take in @request, and fill in @ret, which the caller releases. False: there is no news. */
bool build_job_read(struct build_job *job, const struct build_read_request *request,
                    struct build_read_reply *ret);

#endif
