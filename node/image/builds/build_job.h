/* SPDX-License-Identifier: Apache-2.0 */
/*
 * build_job - queues image builds on this node, and keeps their newest output and their result for
 * clients to read.
 *
 * Tenants share both the places in the queue and the lanes in which builds run
 * (store/quota/fair_share.h), so a build that hangs holds up only its own stack. Loop thread.
 */
#ifndef WHERRY_NODE_IMAGE_BUILDS_BUILD_JOB_H
#define WHERRY_NODE_IMAGE_BUILDS_BUILD_JOB_H

#include "cluster/api/api_build.h"

struct build_job;
struct caller;
struct daemon;
struct egress_rule;

/* Queue the build that the client's request @order describes, for an image called @name, and return
 * the job's id (borrowed). @order and @rule are copied. The build may start from the images that
 * @caller may use. @rule limits the build's outgoing connections. Returns NULL if the stack's
 * tenant has its share of the queue.
 */
const char *build_job_start(struct daemon *d, const struct caller *caller,
                            const struct build_order *order, const char *name,
                            const struct egress_rule *rule);

/* Return the job @id, or NULL. It is borrowed until the caller returns to the event loop. */
struct build_job *build_job_find(const char *id);

/* The stack that @job builds for. */
const char *build_job_stack(const struct build_job *job);

/* Fill @ret with the output after request->offset, any request for the client's SSH agent, and the
 * result once the build has ended. @request may also cancel the build or carry the agent's answer.
 * Returns false if there is nothing new. The caller releases @ret in either case. */
bool build_job_read(struct build_job *job, const struct build_read_request *request,
                    struct build_read_reply *ret);

/* Cancel the builds of @stack that wait or run on this node, and return how many they were. */
size_t build_jobs_cancel(struct daemon *d, const char *stack);

/* A build that waits or runs. The strings are borrowed for the call of the callback. */
struct build_job_view {
    const char *stack;
    const char *image;    /* as its Compose file calls it */
    const char *obstacle; /* a text that follows "waits for", and names no stack; NULL: it runs */
    int64_t age_ms;       /* for how long it has been waiting, or running */
};

/* Call @cb with @arg for each build that waits or runs on this node, the oldest first. */
void build_jobs_each(void (*cb)(void *arg, const struct build_job_view *build), void *arg);

#endif
