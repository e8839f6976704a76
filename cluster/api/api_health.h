/* SPDX-License-Identifier: Apache-2.0 */
/*
 * api_health - how the cluster is, and what somebody should look after. Included by api.h.
 */
#ifndef WHERRY_CLUSTER_API_API_HEALTH_H
#define WHERRY_CLUSTER_API_API_HEALTH_H

#include "base/record/record.h"

/* Values of finding_action.kind, with the fields that each has. A client ignores other kinds. */
#define ACTION_ROLLBACK       "rollback"       /* name */
#define ACTION_RESUME_ROLLOUT "resume-rollout" /* name */
#define ACTION_START          "start"          /* name */
#define ACTION_RUN_JOB        "run-job"        /* name */
#define ACTION_RESTORE        "restore"        /* volume; node, if the volume was lost with that */
#define ACTION_CANCEL_RESTORE "cancel-restore" /* volume, which may also be moving */
#define ACTION_BACK_UP        "back-up"        /* volume */
#define ACTION_MOVE_VOLUME    "move-volume"    /* volume, and the node to move it to */
#define ACTION_FORGET_VOLUME  "forget-volume"  /* volume, whose node has left the cluster */
#define ACTION_REMOVE_NODE    "remove-node"    /* node */
#define ACTION_ACTIVATE_NODE  "activate-node"  /* node */
#define ACTION_ACCEPT_COMMIT  "accept-commit"  /* name, commit */
#define ACTION_RESUME_GIT     "resume-git"     /* name */

/* A step of a finding's advice, in a form that a program can offer. It grants no right, and the
 * method that carries it out may still refuse. */
struct finding_action {
    char *kind;
    char *name; /* a stack or a service */
    char *volume;
    char *node;
    char *commit;
} RECORD(finding_action);

/* One thing that is not as it should be. */
struct health_finding {
    char *level;     /* "broken": something does not work; "warning": it will, or could be lost;
                        "note": meant so, or under way */
    char *kind;      /* "cluster", "member", "network", "volume", "token", "service", "backup" */
    char *about;     /* "n3", "shop.web"; "": the cluster */
    char *text;      /* what is, and why */
    char *advice;    /* what to do; "": nothing, or @text says it */
    char *stack;     /* of a certificate: whose host it is for */
    char *reason;    /* base/reason.h; its object is @about */
    char *condition; /* of a service, in a word: "failing", "waiting"; "": as its state says */
    struct finding_action *actions;
    size_t actions_n;
} RECORD(health_finding);

struct health_member {
    char *name;
    char *status;       /* "up", "down" */
    char *availability; /* "active", "pause", "drain" */
    char *role;         /* as in struct node_info */
    bool leader;
    int64_t since_ms; /* that it is up, or down */
    char *version;
    int64_t tasks;             /* running */
    int64_t clock_offset_ms;   /* from the right time; 0: near */
    char *silence;             /* why it did not say how it is; "": it did */
    int64_t disk_free_bytes;   /* where its data folder is */
    int64_t disk_needed_bytes; /* with less it takes no changes */
    char *firewall;            /* the command that lets other members connect to it, when its
                                  firewall seems to know no such rule; "": none */
} RECORD(health_member);

/* How current the off-site backups at one target are. */
struct offsite_summary {
    char *target;
    int64_t items;     /* that are backed up, the state among them */
    int64_t missing;   /* of those, how many have no good backup yet */
    int64_t oldest_ms; /* of the others' last good backups; 0: there is none */
    int64_t newest_ms;
    int64_t bytes;    /* of those backups */
    int64_t drill_ms; /* of the last good drill; 0: there was none */
    int64_t failed;   /* jobs whose last run failed */
    int64_t overdue;
} RECORD(offsite_summary);

struct health_reply {
    char *health; /* "well", or the worst level of a finding that is more than a note */
    struct health_finding *findings; /* the worst first */
    size_t findings_n;
    struct health_member *members;
    size_t members_n;
    int64_t services_wanted; /* that are to run: not stopped, not being removed */
    int64_t services_well;   /* … and do, as wanted */
    struct offsite_summary *backups;
    size_t backups_n;
} RECORD(health_reply);

#endif
