/* SPDX-License-Identifier: Apache-2.0 */
/*
 * standalone - the containers of this machine that belong to no stack.
 *
 * They are the machine's, not the cluster's: they are there before it is a member and after it
 * left, and no scheduler moves them. Each has an id "c-NAME", which no task's container has, and a
 * record in DATA_DIR/standalone/c-NAME beside what the runtime keeps of it: its restart policy,
 * whether it is meant to run, which anonymous volumes go with it. It is run by an agent
 * (agent.h), exactly as a container of `docker run` is.
 *
 * After a start of the daemon the runtime is asked what there is. A container without a record was
 * being made and goes; one whose record is damaged is left alone, and said. Loop thread.
 */
#ifndef WHERRY_NODE_TASK_STANDALONE_STANDALONE_H
#define WHERRY_NODE_TASK_STANDALONE_STANDALONE_H

#include "cluster/api/api.h"

struct api_call;
struct daemon;
struct err;
struct standalone;

/* Begin: everything happens on the loop of the daemon, which has a runtime. */
void standalone_start(struct daemon *d);

/* True for the id of such a container. */
bool standalone_is_id(const char *id);

/* ERR_INVALID says what a name looks like. */
int standalone_check_name(const char *name, struct err *err);

/* Make up a name: "nginx-3f2a1c" for "docker.io/library/nginx:1.25". */
void standalone_make_name(const char *image, char *out, size_t size);

/* True when this machine has one called @name. @all may be NULL. */
bool standalone_has(const struct standalone *all, const char *name);

/* True while one is being made: what it will use is not in use yet. */
bool standalone_is_creating(const struct standalone *all);

/* A container that keeps crashing, by the rules for tasks (agent_problem.h). */
struct standalone_crash_loop {
    const char *name;
    const char *message; /* how its last run ended */
    int64_t crashes;
};

/* An array of *@ret_n such containers, which the caller frees. Its strings are valid until the
 * caller returns to the loop. @all may be NULL. */
struct standalone_crash_loop *standalone_crash_loops(struct standalone *all, size_t *ret_n);

/* What the verbs of cluster/api/api_standalone.h do, on this member; @id is the container's. Each
 * answers @c. */
void standalone_create(struct standalone *all, struct api_call *c,
                       const struct container_create_request *r);
void standalone_begin(struct standalone *all, struct api_call *c, const char *id);
void standalone_end(struct standalone *all, struct api_call *c, const char *id,
                    const struct container_stop_request *r);
void standalone_remove(struct standalone *all, struct api_call *c, const char *id, bool force);
/* Also lists the cluster's single containers that rest here, or @anywhere. */
void standalone_idle(struct standalone *all, struct api_call *c, bool anywhere);

/* True for the task of a single container (store/spec/docker_run.h) that rests: it waits for
 * nothing. */
bool standalone_task_rests(const struct task *task);

#endif
