/* SPDX-License-Identifier: Apache-2.0 */
/*
 * story - what happens in a run: the commands of users, and faults.
 *
 * A story does not depend on what happens in it, so any of its steps can be left out. That is how
 * a failure is shrunk.
 */
#ifndef WHERRY_TESTS_SIM_SYSTEM_STORY_H
#define WHERRY_TESTS_SIM_SYSTEM_STORY_H

#include "stacks.h"

enum {
    NODES = 3,
    STEPS_MAX = 128,
};

/* What a step means for the guarantees. */
enum effect {
    /* These are also the circumstances of a finding. */
    FAULT = 1 << 0,
    LOAD = 1 << 1,
    DRAINS = 1 << 2,
    MOVES = 1 << 3,
    ROLLS_BACK = 1 << 4,
    RESTORES = 1 << 5, /* the data may go back to its last backup */
    RECOVERS = 1 << 6, /* the service is promised its old data */
    OLD_DISK = 1 << 7,
    NEW_MACHINE = 1 << 8,
    RESTORED_FROM_FILE = 1 << 9, /* the whole cluster is, as with the next two */
    RESTORED_ON_OLD_DISKS = 1 << 10,
    RESTORED_ON_NEW_DISKS = 1 << 11,
    CIRCUMSTANCES = (1 << 12) - 1,

    CHANGES = 1 << 12,     /* the stack's tasks may be replaced */
    CHANGES_ALL = 1 << 13, /* those of all stacks */
    DEPLOYS = 1 << 14,     /* what runs once may run again */
    STOPS = 1 << 15,
    GIVES_UP = 1 << 16, /* the service's data */
    DELETES = 1 << 17,  /* all data that is not in use */
    BACKS_UP = 1 << 18,
    FOLLOWS_GIT = 1 << 19, /* from now on the stack may change at any time */
    SETS_QUOTA = 1 << 20,  /* or removes it */
    REMOVES = 1 << 21,     /* a service, or all of the stack */

    /* These say how to carry it out. */
    WITH_FILE = 1 << 22,      /* the stack's next Compose file is written first */
    TENANTS = 1 << 23,        /* the tenant may do this to its own stack */
    PREPARES = 1 << 24,       /* it comes once, in its order, before the rest of its group */
    ONLY_SIMULATED = 1 << 25, /* see story_fit_for_replay() */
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
    FAULTS,
    DISASTERS,
    GROUPS,
};

struct step;

struct action {
    enum group group;
    unsigned effects;
    const char *text;        /* the arguments of wherry, or what the fault is; with placeholders */
    enum storage_kind needs; /* it is about a service with this storage, if the stack has one */
    void (*begin)(const struct step *step); /* of a fault; NULL for a command */
    void (*end)(const struct step *step);   /* NULL: begin() returns when it is over */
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
    int lasts_ms;    /* of a fault, unless the cluster settles before */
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
    bool ends_with_wrong_calls;
};

/* Draw the story of @seed. It uses a random subset of the features and faults. */
void story_draw(uint64_t seed, struct story *ret);

/* Leave out what the machines of a replay lack: some faults, DRBD, a file server and a git server.
 * The story then ends with wrong calls. */
void story_fit_for_replay(struct story *story);

#endif
