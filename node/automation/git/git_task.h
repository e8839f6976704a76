/* SPDX-License-Identifier: Apache-2.0 */
/*
 * git_task - one child process that the leader runs for a git source, together with the changes
 * that are proposed before and after it. Shared by the files of node/automation/git; loop thread.
 */
#ifndef WHERRY_NODE_AUTOMATION_GIT_GIT_TASK_H
#define WHERRY_NODE_AUTOMATION_GIT_GIT_TASK_H

#include "cluster/api/git_job.h"
#include "node/common/daemon.h"
#include "node/common/job.h"

enum {
    GIT_POLLS_AT_ONCE = 8,
    GIT_DEPLOYS_AT_ONCE = 4, /* each has a checkout in memory */
};

struct git_task {
    struct git_task *next;
    struct gitops *gitops;
    atomic_bool cancel;
    struct git_order order;
    struct git_answer answer;
    int64_t token_id;           /* of a deploy, once it has begun */
    struct git_source *sources; /* that a poll is for, as they were when it began */
    size_t sources_n;
    size_t proposals; /* that have not ended */
    bool is_yield;    /* it only stops a preview */
};

/* When the work for the row @id is due next, by clock_boot_ms(). */
struct git_due {
    int64_t id;
    int64_t at_ms;
};

struct gitops {
    struct daemon *daemon;
    struct controller *controller;
    struct git_task *tasks;
    struct git_due *dues;
    size_t dues_n;
    int64_t hold_ms;  /* no step before this, after a proposal has failed */
    int64_t yield_ms; /* before this, no preview is stopped for what its quota's tasks use */
    int64_t wake_ms;  /* of the next step; collected during a step */
};

/* Add a task of @kind. */
struct git_task *git_task_new(struct gitops *g, enum git_job_kind kind);

/* Run the child with t->order, fill t->answer, and call @done with @t. */
void git_task_run(struct git_task *t, job_done_cb done);

/* Propose a change. @t ends when all of its proposals have. */
void git_task_propose(struct git_task *t, enum change_kind kind, const void *body);

/* Note the result of a proposal, so that a refusal is not repeated at once. */
void git_task_note(struct git_task *t, const struct change_result *result);

/* Free @t unless it has proposals, and ask for a step. */
void git_task_end(struct git_task *t);

/* True if the result of @t is of no use any more. */
bool git_task_is_canceled(const struct git_task *t);

/* The number of polls, or of the other tasks. */
size_t git_task_count(const struct gitops *g, bool polls);

/* The due time of row @id, which is 0 at first. Valid until the next call. */
int64_t *gitops_due(struct gitops *g, int64_t id);

/* True if @at_ms has come. If not, there will be a step then. */
bool gitops_is_due(struct gitops *g, int64_t at_ms);

/* Start the polls that are due among @sources, all of which are active. */
void git_polls_step(struct gitops *g, const struct git_source *sources, size_t n);

/* Stop one of the previews among @rows if it is in production's way (store/quota/preview_yield.h).
 */
void git_previews_yield(struct gitops *g, const struct git_stack *rows, size_t n);

/* Start, cancel or finish the work for @row. @source is NULL unless that is active. */
void git_stack_step(struct gitops *g, const struct git_source *source, const struct git_stack *row);

#endif
