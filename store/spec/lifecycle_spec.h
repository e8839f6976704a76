/* SPDX-License-Identifier: Apache-2.0 */
/*
 * lifecycle_spec - the settings for how a service's tasks start, and for when its rollouts count as
 * failed. Part of model.h.
 *
 * A change of these settings makes no revision and replaces no task: it applies to the next ones.
 * lifecycle.h has the functions.
 */
#ifndef WHERRY_STORE_SPEC_LIFECYCLE_SPEC_H
#define WHERRY_STORE_SPEC_LIFECYCLE_SPEC_H

#include "base/record/record.h"

/* What the last deploy has decided about a hook (store/apply/service/deploy_hooks.h). */
enum hook_turn {
    TURN_NONE, /* nothing, so it runs like any other job */
    TURN_SKIPPED,
    TURN_PRE_INSTALL,
    TURN_POST_INSTALL,
    TURN_PRE_UPGRADE,
    TURN_POST_UPGRADE,
} WORDS(hook_turn);

/* When a job runs, relative to the other services of a deploy. */
struct deploy_hook {
    bool pre_install;
    bool post_install;
    bool pre_upgrade;
    bool post_upgrade;
    int64_t weight; /* hooks of one turn run in the order of their weights, and then their names */
    enum hook_turn turn;
} RECORD(deploy_hook);

/* A sidecar that starts before the service that it is part of, and stops after it. */
struct early_sidecar {
    char *service;       /* its short name */
    int64_t after_steps; /* how many of the init containers run before it */
} RECORD(early_sidecar);

struct lifecycle {
    bool patient;       /* a rollout waits for failing tasks until its deadline */
    bool fresh_volumes; /* each task gets new volumes for the VOLUMEs of its image */
    bool unique_names;  /* a task's name ends in its ID */
    struct early_sidecar *early_sidecars; /* in the order in which they start */
    size_t early_sidecars_n;
    char **ready_with; /* a run is starting until these sidecars beside it are healthy too */
    size_t ready_with_n;
    struct deploy_hook hook;
    char **awaited_hooks; /* set by a deploy: it depends on the completion of these too */
    size_t awaited_hooks_n;
} RECORD(lifecycle);

#endif
