/* SPDX-License-Identifier: Apache-2.0 */
/*
 * lifecycle_spec - the settings for how a service's tasks start, and for when its rollouts count as
 * failed. Part of model.h.
 *
 * Changing these settings creates no revision and replaces no task. The change applies to tasks
 * that start later. lifecycle.h has the functions.
 */
#ifndef WHERRY_STORE_SPEC_LIFECYCLE_SPEC_H
#define WHERRY_STORE_SPEC_LIFECYCLE_SPEC_H

#include "base/record/record.h"
#include "store/network/service_name_spec.h"

/* When a hook runs, as decided by the last deploy (store/apply/service/deploy_hooks.h). A hook is a
 * job that runs before or after the other services of a deploy, like a Helm hook. */
enum hook_turn {
    TURN_NONE,    /* nothing was decided, so the hook runs like any other job */
    TURN_SKIPPED, /* the hook does not run in this deploy */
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
    int64_t weight; /* hooks with the same @turn run in order of weight, and then of name */
    enum hook_turn turn;
} RECORD(deploy_hook);

/* A sidecar that starts before the service that it belongs to, and stops after that service. */
struct early_sidecar {
    char *service;       /* the sidecar's service name, without the stack */
    int64_t after_steps; /* how many of the init containers run before the sidecar starts */
} RECORD(early_sidecar);

/* A Kubernetes Service that selects a pod. Its name is one DNS label. The targets of its ports are
 * unused. */
struct pod_service {
    char *name;
    struct service_port *ports;
    size_t ports_n;
} RECORD(pod_service);

/* What a kubelet adds to the containers of a pod (node/task/agent/kubelet.h). */
struct kubernetes_pod {
    char *namespace; /* "": the service is not part of a pod, and the other fields are empty */
    bool no_namespace_file;
    bool no_service_variables;
    /* The pods of this stack and namespace get variables for these Services. */
    struct pod_service *services;
    size_t services_n;
} RECORD(kubernetes_pod);

struct lifecycle {
    bool patient;       /* a rollout waits for failing tasks until its deadline */
    bool fresh_volumes; /* each task gets new volumes for the VOLUMEs of its image */
    bool unique_names;  /* a task's name ends in its ID */
    struct early_sidecar *early_sidecars; /* in the order in which they start */
    size_t early_sidecars_n;
    char **ready_with; /* a task counts as starting until these sidecars are healthy too */
    size_t ready_with_n;
    struct deploy_hook hook;
    /* The hooks that must complete before the service starts. A deploy sets this list. */
    char **awaited_hooks;
    size_t awaited_hooks_n;
    struct kubernetes_pod pod;
} RECORD(lifecycle);

#endif
