/* SPDX-License-Identifier: Apache-2.0 */
/*
 * story - what happens in a run: the commands of users, and faults.
 *
 * A step has an intent, and gets its object only when it is played (intent.h). It does nothing if
 * there is none, so any step can be left out. That is how a failure is shrunk.
 */
#ifndef WHERRY_TESTS_SIM_SYSTEM_STORY_H
#define WHERRY_TESTS_SIM_SYSTEM_STORY_H

#include "stacks.h"

enum {
    NODES = 3,
    STEPS_MAX = 128,
    COMMANDS_MAX = 256,
    FAULT_MAX_MS = 330000, /* longer than any wait of the scheduler for a node */
};

/* Those of docs/reference/configuration.md that the checks tell apart. */
enum exit_status {
    EXIT_INVALID = 2,
    EXIT_NOT_FOUND = 3,
    EXIT_EXISTS = 4,
    EXIT_DENIED = 6,
    EXIT_TIMEOUT = 8,
    EXIT_UNCONFIRMED = 12,
    EXIT_DANGEROUS = 13,
};

/* What a step asks for, or does. It applies to the services that the step concerns. */
enum effect {
    CHANGES = 1 << 0, /* their tasks may stop */
    DEPLOYS = 1 << 1,
    UPDATES = 1 << 2, /* they get a new definition without a deploy */
    ROLLS_BACK = 1 << 3,
    RETRIES = 1 << 4, /* a revision that has failed */
    MIGRATES = 1 << 5,
    RUNS_JOB = 1 << 6,
    STOPS = 1 << 7,
    REMOVES = 1 << 8,
    MOVES = 1 << 9,
    DRAINS = 1 << 10,
    LABELS = 1 << 11,
    BACKS_UP = 1 << 12,
    SAVES = 1 << 13,    /* once it has succeeded, its medium has their data */
    RESTORES = 1 << 14, /* from its medium */
    GIVES_UP = 1 << 15, /* they may go on without their data */
    DELETES = 1 << 16,  /* data that is not in use */
    SETS_QUOTA = 1 << 17,
    CREATES = 1 << 18, /* its thing, as with the next */
    DESTROYS = 1 << 19,

    OUTAGE = 1 << 20,    /* of its node (outage.h) */
    TWO_NODES = 1 << 21, /* and of the next one */
    ORDERLY = 1 << 22,   /* the others wait for the node, as after a shutdown */
    ALL_NODES = 1 << 23,
    DAEMON_ONLY = 1 << 24, /* the containers and devices of its node go on */
    DAMAGES = 1 << 25,     /* data on its node */

    /* These say how to carry it out. */
    WITH_FILE = 1 << 26,      /* the stack's next Compose file is written first */
    TENANTS = 1 << 27,        /* the tenant may do this to its own stack */
    ON_NODE = 1 << 28,        /* it is typed on its node */
    ONLY_SIMULATED = 1 << 29, /* see story_fit_for_replay() */
};

/* What the object of a step must be or have. */
enum need {
    A_STACK = 1 << 0,
    NO_STACK = 1 << 1,
    AN_UPDATED_STACK = 1 << 2,
    A_SAVED_STACK = 1 << 3,
    AN_OPERATION = 1 << 4,
    A_SERVICE = 1 << 5, /* that keeps running */
    A_JOB = 1 << 6,
    RUNNING = 1 << 7,
    STOPPED = 1 << 8,
    SCALABLE = 1 << 9,
    MOVABLE = 1 << 10,
    AN_UPDATE = 1 << 11,
    A_ROLLOUT = 1 << 12,
    A_PAUSED_ROLLOUT = 1 << 13,
    A_FAILOVER = 1 << 14, /* that has left data behind */
    A_VOLUME = 1 << 15,
    AN_UNUSED_VOLUME = 1 << 16,
    A_SAVED_VOLUME = 1 << 17,
    A_LOST_HOME = 1 << 18, /* of its volume */
    A_NODE = 1 << 19,      /* without an outage */
    ITS_NODE = 1 << 20,    /* which has a task of the service, or its volume */
    ANOTHER_NODE = 1 << 21,
    THE_SECOND_COPY = 1 << 22,
    THE_LEADER = 1 << 23,
    AN_INACTIVE_NODE = 1 << 24,
    ALL_ACTIVE = 1 << 25,
    NO_OUTAGE = 1 << 26,
    TWO_COPIES = 1 << 27,
    MORE_REPLICAS = 1 << 28,  /* its number is higher than the service has */
    REFLINKS = 1 << 29,       /* for its volume */
    OTHER_REPLICAS = 1 << 30, /* its number is not what the service has */
};

/* Where data is saved. */
enum medium {
    IN_BACKUP,
    IN_SNAPSHOT,
    IN_ARCHIVE,
    IN_OLD_DATA,
    IN_DEPLOY_BACKUP, /* no rows are known to be there, because the history chooses it */
    MEDIA
};

enum group {
    DEPLOYING,
    MANAGING,
    INSPECTING,
    NODE_CARE,
    VOLUME_CARE,
    BACKUPS,
    ONE_OFFS,
    SETTINGS,
    GIT,
    JOBS,
    TRESPASSING,
    FAULTS,
    DISASTERS,
    GROUPS,
};

struct step;

struct action {
    enum group group;
    unsigned effects;
    const char *text; /* the arguments of wherry, or what the fault is; with placeholders */
    unsigned needs;   /* a set of enum need */
    enum storage_kind storage; /* that its service must have */
    const char *feature;       /* likewise: the start of a row of stacks.c */
    const char *thing;         /* that a step must have created, or must not if this one does */
    enum medium medium;
    bool must_fail;       /* the command only says what a confirmation would do */
    const char *after[2]; /* the starts of the texts of actions that often come just before it */
    const char *then;     /* likewise, soon after it */
    void (*begin)(const struct step *step); /* of a fault; NULL for a command */
    void (*end)(const struct step *step);   /* NULL: begin() returns when it is over */
    bool needs_deploy_backup;               /* only themes with backs_up draw it */
};

/* These end with a row that has no text. */
extern const struct action commands[], faults[], disasters[];

/* All faults end, and the guarantees about a calm cluster are checked. */
extern const struct action settling;

/* Somebody runs "wherry status", and then a command that it suggests. */
extern const struct action taking_advice;

struct step {
    const struct action *action;
    int machine; /* where a command is typed, or a fault strikes */
    struct placeholders about;
    int crash_point; /* if not 0, the fault strikes the node that reaches so many more (world.h) */
    int lasts_ms;    /* of a fault, unless the cluster settles before */
    bool endures;    /* the cluster does not settle before that */
    unsigned needs;  /* besides those of its action */
    bool is_blind;   /* it keeps the object that was drawn, which may not exist */
    bool follows;    /* it prefers the object of the step before */
    int pause_ms;    /* until the next step */
    int dies_ms;     /* after which the command is killed; 0: never */
    bool waits;      /* for the command, before the pause */
    bool plans;      /* a deploy is planned first */
    bool trespasses; /* the tenant tries it on another's stack */
    struct stack_file file;
};

struct story {
    uint64_t seed;
    struct step steps[STEPS_MAX];
    size_t n;
    bool has_reflinks;
    bool has_trees;      /* programs keep a directory of files beside their rows */
    bool is_remote;      /* users deploy as if from a laptop, so project files are sent */
    bool has_host_paths; /* they exist on all machines before the first deploy */
    int sync_ms; /* of all disks; without any, no power cut falls between a write and its sync */
    bool ends_with_wrong_calls;
};

/* Return true if the text of @step names one service, or its volume. */
bool step_names_service(const struct step *step);

/* Return true if @step is about this service, its stack, or the whole cluster. */
bool step_concerns(const struct step *step, int stack, int role);

/* Draw the story of @seed. It keeps to its theme and a random subset of the other actions. */
void story_draw(uint64_t seed, struct story *ret);

/* Leave out what the machines of a replay lack: some faults, DRBD, a file server and a git server.
 * The story then ends with wrong calls. */
void story_fit_for_replay(struct story *story);

#endif
