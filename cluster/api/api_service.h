/* SPDX-License-Identifier: Apache-2.0 */
/*
 * api_service - records of the verbs by which people handle services that are there (api.h has
 * those of deploying and listing).
 */
#ifndef WHERRY_CLUSTER_API_API_SERVICE_H
#define WHERRY_CLUSTER_API_API_SERVICE_H

#include "cluster/api/api_health.h"
#include "store/model.h"

/* What is done to a service by hand. "stop", "start", "restart"; "remove" it from its stack; "back"
 * to an earlier revision (0: the last stable one); "pause" its rollout, or "resume" it; "run" a job
 * now, "cancel" a run of it. */
struct service_act_request {
    char *name FIELD(.scope = SCOPE_STACK_OR_NONE); /* "app.web" */
    char *action;
    int64_t revision; /* "cancel": number of the run; 0: the only one that is under way */
} RECORD(service_act_request);

struct service_act_reply {
    int64_t unused;
    char **warnings; /* of "back", as in struct deploy_reply */
    size_t warnings_n;
} RECORD(service_act_reply);

/* What a change would do to tasks, told as by stack.plan: "scale" service @name to @replicas, or
 * "drain" member @name. "rollback" and "restart" also take a stack. Their replies say nothing of
 * single tasks, and that of "restart" has only findings. */
struct dry_run_request {
    char *action;
    char *name;
    int64_t replicas;
    int64_t revision; /* of "rollback": rollback_request.to */
    bool with_data;   /* of "rollback": the plan is for stack.rollback_data */
} RECORD(dry_run_request);

/* End the tasks of @services on member @node if its disk is full, since it then takes no changes.
 * Call until it is done, then stop or remove the services: otherwise their tasks are replaced. */
struct halt_request {
    char *node;
    char **services; /* "app.web" */
    size_t services_n;
    bool removing; /* the services are to be removed, so their files outside volumes can go */
} RECORD(halt_request);

struct halt_reply {
    int64_t tasks; /* that were ended this way, or are ending */
    bool done;
    bool disk_full; /* still */
} RECORD(halt_reply);

/* A task goes to another member, "" for any. */
struct task_move_request {
    char *name FIELD(.scope = SCOPE_STACK_OR_NONE); /* "app.web.2" */
    char *node;
    bool live; /* with its memory */
} RECORD(task_move_request);

/* One line of a service in the words of a Compose file. A list has a line for each item. */
struct service_setting {
    char *key; /* "deploy.resources.limits.memory" */
    char *value;
    char *masked; /* @value without its passwords; "": none was recognized */
} RECORD(service_setting);

struct revision_info {
    int64_t revision;
    bool current;
    int64_t made_ms; /* 0: by an earlier release, which did not note it */
    char *cause;
    char *image;
    char *state;   /* of the current one: its rollout's, or "failed"; "" for the others */
    char *changes; /* names of fields that differ from the revision before, of those kept */
    char *by;      /* these two as in struct event_info */
    char *commit;
    struct spec spec;
    bool unfinished; /* its rollout has not ended, or had not when it was replaced */
    bool completed;  /* all of its tasks had completed when it was replaced */
    struct service_setting *settings; /* @spec as a Compose file would say it, without defaults */
    size_t settings_n;
} RECORD(revision_info);

/* The newest last. */
struct history_reply {
    char *name;
    struct revision_info *revisions;
    size_t revisions_n;
} RECORD(history_reply);

/* Something that is not as it should be, and its cause. */
struct why_item {
    char *object FIELD(.scope = SCOPE_BY_METHOD); /* "app.web", "app.web.2" */
    char *node;                                   /* a member's name; "" when it is about none */
    char
        *state; /* "stopped", "paused", "waits"; "no": this node does not take it; a task's state */
    char *cause;
    char *advice; /* what to do or look at; "" */
    char *reason; /* of @cause (base/reason.h) */
    struct finding_action *actions;
    size_t actions_n;
} RECORD(why_item);

struct why_reply {
    struct why_item *items;
    size_t items_n;
    bool cut; /* there is more */
} RECORD(why_reply);

/* One task of a job's run. A slot has several if one was lost or had to leave its node. */
struct attempt_info {
    int64_t task_id;
    int64_t slot;
    char *node;
    char *state; /* as task_state_names, or "lost" while its node is down */
    int64_t restarts;
    int64_t exit_code;
    char *message;
    int64_t created_ms;
    int64_t ended_ms; /* 0: it has not ended, as far as is known */
} RECORD(attempt_info);

/* One run of a job. */
struct run_info {
    int64_t number;
    int64_t revision;
    char *state;
    char *cause;
    char *message;
    int64_t scheduled_ms; /* 0: it follows no schedule */
    int64_t started_ms;
    int64_t ended_ms; /* 0: it runs */
    int64_t tasks;    /* of it that are there */
    int64_t complete;
    struct attempt_info *attempts; /* job.list leaves out those that only logs.kept has */
    size_t attempts_n;
} RECORD(run_info);

struct job_info {
    char *name FIELD(.scope = SCOPE_STACK); /* "app.backup" */
    char *mode;
    char *image;
    char *schedule; /* "": it runs once for each revision */
    char *time_zone;
    bool stopped;
    int64_t next_ms;       /* when it is due next; 0: not known */
    struct run_info *runs; /* the newest last */
    size_t runs_n;
} RECORD(job_info);

struct job_list_reply {
    struct job_info *jobs;
    size_t jobs_n;
} RECORD(job_list_reply);

#endif
