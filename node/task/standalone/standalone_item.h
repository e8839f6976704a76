/* SPDX-License-Identifier: Apache-2.0 */
/*
 * standalone_item - what the files of standalone.h share: the containers that are known. Loop
 * thread.
 *
 *     standalone.c         the list, and who waits
 *     standalone_owner.c   the agent of each
 *     standalone_create.c  making one
 *     standalone_calls.c   starting, stopping and removing by hand
 */
#ifndef WHERRY_NODE_TASK_STANDALONE_STANDALONE_ITEM_H
#define WHERRY_NODE_TASK_STANDALONE_STANDALONE_ITEM_H

#include "node/task/agent/agent.h"
#include "node/task/standalone/standalone_jobs.h"

#include <uv.h>

enum {
    STANDALONE_GRACE_MAX_MS = 24 * 3600 * 1000,
};

/* Somebody who is answered when it started, ended or is gone. */
struct waiting {
    struct waiting *next;
    struct api_call *call;
    enum standalone_waits {
        WAITS_START,
        WAITS_STOP,
        WAITS_REMOVE,
    } kind;
};

struct standalone_item {
    struct standalone_item *next;
    struct standalone *all;
    struct standalone_record record;
    struct agent *agent;           /* NULL while it is being created */
    const struct agent_view *view; /* of @agent. Its spec.solo has what was asked for */
    struct waiting *waiting;
    int64_t save_ms; /* boot time at which a failed save of the record is repeated; 0: none */
};

struct standalone {
    struct daemon *daemon;
    struct standalone_item *items;
    struct controller *controller;
    uv_fs_event_t exits;
    bool loaded;
};

/* The one of that id, or NULL. */
struct standalone_item *standalone_find(const struct standalone *all, const char *id);

/* A new one with @record, which it owns from now on. */
struct standalone_item *standalone_add(struct standalone *all, struct standalone_record record);

/* Forget one that nobody waits for and that has no job under way. */
void standalone_drop(struct standalone_item *it);

/* A job about @it, not begun; standalone_job_free(). */
struct standalone_job *standalone_new_job(const struct standalone_item *it);

/* Give @it an agent, which goes on from its record and from the container's @state. */
void standalone_adopt(struct standalone_item *it, const struct container_state *state);

/* Tell the agent of @it which @run is wanted and how long a stop may take, as in solo_spec. */
void standalone_request(struct standalone_item *it, int64_t run, int64_t grace_ms);

/* Return true if @it was started, and neither a person nor its restart policy has ended that. */
bool standalone_is_wanted(const struct standalone_item *it);

/* Have @c answered when it has come to @kind of struct waiting. */
void standalone_wait(struct standalone_item *it, struct api_call *c, int kind);

/* Answer those who wait for @kind; @err NULL: well. */
void standalone_answer(struct standalone_item *it, int kind, const struct err *err);

/* Answer those who wait for @kind with the error "container ID @text". */
void standalone_fail(struct standalone_item *it, int kind, int code, const char *text);

#endif
