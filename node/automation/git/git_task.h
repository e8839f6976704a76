/* SPDX-License-Identifier: Apache-2.0 */
/*
 * git_task - one child process that the leader runs for a git source, together with the
 * changes that are proposed before and after it. Shared by the files of node/automation/git; loop
 * thread.
 *
 * A "git source" is a repository that the cluster deploys from. A "preview" is a temporary stack
 * for one of its branches. A "row" is a record in the cluster state, and a "step" is one pass of
 * the loop in gitops.h. A "task" here is a struct git_task, which is one such child process, and
 * not a service's container. To "propose" a change is to submit it to the Raft log.
 */
#ifndef WHERRY_NODE_AUTOMATION_GIT_GIT_TASK_H
#define WHERRY_NODE_AUTOMATION_GIT_GIT_TASK_H

#include "base/buf.h"
#include "cluster/api/git_job.h"
#include "node/common/daemon.h"
#include "node/common/job.h"
#include "store/git/git_queue.h"

#include <pthread.h>

enum {
    GIT_POLLS_AT_ONCE = 8,
};

struct git_task {
    struct git_task *next;
    struct gitops *gitops;
    atomic_bool cancel;
    struct git_order order;     /* the input of the child process */
    struct git_answer answer;   /* the result of the child process */
    int64_t token_id;           /* the id of the API token of a deploy, once the deploy has begun */
    struct git_source *sources; /* the sources that a poll covers, as they were when it began */
    size_t sources_n;
    size_t proposals;     /* the number of proposals that have not finished */
    bool is_yield;        /* the task runs no child, and only stops a preview to free quota */
    struct tenant tenant; /* whose share of the places it counts against */
    pthread_mutex_t lock; /* for @output */
    struct buf output;    /* the end of what the child has printed so far */
};

/* When the work for the row @id (a git source or one of its stacks) is due next, by
 * clock_boot_ms(). */
struct git_due {
    int64_t id;
    int64_t at_ms;
};

/* The state of the loop in gitops.h. */
struct gitops {
    struct daemon *daemon;
    struct controller *controller;
    struct git_task *tasks;
    struct git_due *dues;
    size_t dues_n;
    int64_t hold_ms; /* after a failed proposal, no work is done before this time */
    /* Before this time, no further preview is stopped because of measured resource usage. */
    int64_t yield_ms;
    int64_t wake_ms;        /* the time of the next step, which is worked out during a step */
    struct git_queue queue; /* the places that @tasks have; valid only during a step */
};

/* Create a task of @kind, and add it to g->tasks. */
struct git_task *git_task_new(struct gitops *g, enum git_job_kind kind);

/* Run the child with t->order, fill t->answer, and call @done with @t. */
void git_task_run(struct git_task *t, job_done_cb done);

/* Propose a change of @kind with @body. @t is freed when all of its proposals have finished. */
void git_task_propose(struct git_task *t, enum change_kind kind, const void *body);

/* If @result is an unexpected failure of a proposal, log it and pause the steps briefly, so that
 * the proposal is not repeated at once. */
void git_task_note(struct git_task *t, const struct change_result *result);

/* Free @t and request a step. Does nothing while @t has unfinished proposals. */
void git_task_end(struct git_task *t);

/* Return true if @t was canceled or the daemon is stopping, so that the result is not needed. */
bool git_task_is_canceled(const struct git_task *t);

/* Return the last whole lines that the child of @t has printed so far, as a new string. */
char *git_task_output(struct git_task *t);

/* Return a pointer to the time at which work for row @id is due, which is 0 at first. The pointer
 * is valid until the next call. */
int64_t *gitops_due(struct gitops *g, int64_t id);

/* Return true if the time @at_ms has been reached. Otherwise schedule a step for that time. */
bool gitops_is_due(struct gitops *g, int64_t at_ms);

/* Start the polls that are due among @sources. All of @sources must be active, that is, not paused
 * and with a valid token. */
void git_polls_step(struct gitops *g, const struct git_source *sources, size_t n);

/* Stop one of the previews among @rows if the source's main stack needs the quota that it uses
 * (store/quota/preview_yield.h). */
void git_previews_yield(struct gitops *g, const struct git_stack *rows, size_t n);

/* Start, cancel or finish the work for @row. @source is the row's git source, or NULL if the source
 * is not active. */
void git_stack_step(struct gitops *g, const struct git_source *source, const struct git_stack *row);

#endif
