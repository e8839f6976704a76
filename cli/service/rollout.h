/* SPDX-License-Identifier: Apache-2.0 */
/*
 * rollout - wait until services run as asked, and say why when they cannot.
 *
 * rollout_judge() looks at one service and its tasks as a member shows them at one moment and keeps
 * what it has to remember in struct rollout; it is pure. rollout_wait() asks a member again and
 * again and shows the progress.
 *
 * A service is done when all its replicas run its newest revision and are healthy, or a job's have
 * all completed. One without a health check that was seen to start has to run for a moment, or what
 * ends at once would count. It has failed when a task of the newest revision has ended for good,
 * ends again and again, cannot begin at all, or when for ROLLOUT_STUCK_MS no node fits or something
 * that a task needs (its image) cannot be had. What waits for another service is not judged by its
 * waiting.
 *
 * A task may need another service of the deploy, so it has not failed before a run has ended that
 * began after the others had started. Of a patient service (store/spec/lifecycle_spec.h), restarts
 * and health do not count at all: it fails when its rollout does, or without one at the same
 * deadline.
 *
 * The node says which tasks count (store/task/task_standing.h). A job with a schedule is done at
 * once, since a deploy starts none of its runs. A stopped service is done when its tasks have
 * ended, whatever had failed before.
 *
 * A task that has never been healthy is not restarted, so that has failed after
 * ROLLOUT_UNHEALTHY_MS of being unhealthy.
 */
#ifndef WHERRY_CLI_SERVICE_ROLLOUT_H
#define WHERRY_CLI_SERVICE_ROLLOUT_H

#include "cluster/api/api.h"

struct cli;
struct err;

enum {
    ROLLOUT_STUCK_MS = 10000,
    ROLLOUT_RESTARTS_MAX = 5,       /* so many more and not running: it ends again and again */
    ROLLOUT_RESTARTS_ALONE = 3,     /* … when nothing else is starting that it may need */
    ROLLOUT_SETTLE_MS = 2000,       /* a global service gets its first task within this */
    ROLLOUT_STEADY_MS = 700,        /* without a health check */
    ROLLOUT_STEADY_AGAIN_MS = 3000, /* … when it has ended before */
    ROLLOUT_UNHEALTHY_MS = 30000,
    ROLLOUT_PULL_AGAIN_MS = 35000, /* a node repeats a failed pull within this */
    ROLLOUT_QUIET_MS = 3000,       /* a shorter wait between two tasks is not explained */
};

enum rollout_verdict {
    VERDICT_GOING,
    VERDICT_DONE,
    VERDICT_FAILED,
};

struct rollout {
    char *name;                 /* "app.web" */
    int64_t since_ms;           /* of the first look */
    int64_t good_since_ms;      /* all has run since then; 0: it does not */
    bool changed;               /* set by the caller: its tasks may have just started */
    int64_t unhealthy_since_ms; /* a new task is unhealthy since then; 0: none is */
    bool is_deploy;             /* set by the caller: only @revision counts */
    bool is_scale;       /* set by the caller: an update that is paused or waits does not count */
    bool is_last;        /* set by the caller: there is no time for another look */
    bool was_wanted;     /* it was to run tasks at an earlier look */
    bool moved;          /* not all ran at the first look */
    bool updating;       /* there were tasks of an older revision */
    bool ends;           /* a task has ended since then that was to run on */
    int64_t ended_task;  /* the first that has; 0: none */
    int64_t ended_slot;  /* … and its slot */
    bool alone;          /* set by the caller: no other service is on its way up */
    bool starting;       /* a task of it is on its first way up */
    bool excused;        /* set by the caller: another service is starting */
    int64_t excused_run; /* the last run of a task that began while that was so */
    bool patient;
    int64_t most_steady; /* the most tasks that have served at once */
    int64_t progress_ms; /* when that last grew, or the service last waited for another */
    int64_t most_updated, updated_ms; /* the same for the tasks of the newest revision */
    bool awaits_pull;       /* one had failed before the first look, and may yet be repeated */
    int64_t restarts;       /* of a task, at most, at the first look */
    int64_t revision;       /* set by the caller, or else that of the first look */
    int64_t stuck_since_ms; /* 0: it is not */
    int64_t stuck_task;     /* the task that cannot be prepared, 0: no node fits */
    enum rollout_verdict verdict;
    bool back;         /* VERDICT_FAILED: the revision before has come back */
    bool is_blameless; /* … with another service that has failed, or by hand */
    bool may_go_back;  /* VERDICT_FAILED: the leader will roll it back unless it recovers */
    bool replaced;     /* VERDICT_FAILED: a later deploy or a stop came first, as @reason says */
    int64_t culprit;   /* VERDICT_FAILED: the task whose log may say why; 0: none was seen */
    char reason[400];  /* why it is not done; "" for no special reason */
    char cause[400];   /* the reason of the line, which stays when a task starts anew */
    char line[600];    /* "app.web  2/3 running (starting)  reason" without the name */
};

/* Judge @info with its @tasks (of any service; others are skipped) at @now_ms of a clock that only
 * goes forward. @info NULL: there is no such service. */
void rollout_judge(struct rollout *rollout, const struct service_info *info,
                   const struct task_info *tasks, size_t tasks_n, int64_t now_ms);

struct rollout_request {
    const char *filter;       /* what to ask for: "app", "app.web" or "" */
    const char *const *names; /* full names to wait for */
    size_t names_n;
    bool removed;                      /* also until services that are being removed are gone */
    bool gone;                         /* instead: until filter names nothing any more */
    int64_t index;                     /* of the change waited for, or 0 */
    bool changed;                      /* that change may have started tasks */
    const struct deploy_reply *deploy; /* if it is a deploy, which a later one may replace */
    bool is_scale;                     /* it has only started or scaled services */
    bool may_be_removed;               /* a service that is removed meanwhile has not failed */
    int64_t timeout_ms;                /* 0: five minutes in which no further task is updated */
    const char *what;                  /* for messages: "the deploy" */
    bool *ret_away; /* of what was removed, tasks are left on members that are down; or NULL */
    bool (*is_canceled)(void); /* ends the wait with ERR_CANCELED; may be NULL */
};

/* Wait and show. 0 when all is done; ERR_FAILED, or ERR_TIMEOUT when the time is over, after the
 * reasons were printed; ERR_CONFLICT if a later deploy or a stop has overtaken the change; or the
 * error of the call. */
int rollout_wait(struct cli *cli, const struct rollout_request *request, struct err *err);

#endif
