/* SPDX-License-Identifier: Apache-2.0 */
/*
 * lifecycle - validate and interpret the settings in lifecycle_spec.h: deploy hooks, early sidecars
 * and rollout behavior. Pure functions; any thread.
 *
 * A deploy hook is a job that runs before or after the other services of a deploy, like a Helm
 * hook. An early sidecar starts before the service that it belongs to, and stops after that
 * service. In the functions below, @host is the spec of the service that a sidecar belongs to.
 */
#ifndef WHERRY_STORE_SPEC_LIFECYCLE_H
#define WHERRY_STORE_SPEC_LIFECYCLE_H

#include "store/model.h"

enum {
    LIFECYCLE_LEVEL = 11,     /* the cluster feature level that these settings require */
    KEPT_RESTARTS_LEVEL = 12, /* from which the store applies lifecycle_keep_restarts() */
    ROLLOUT_DEADLINE_MS = 10 * 60 * 1000, /* the default of spec.rollout_deadline_ms */
    DEPLOY_HOOKS_MAX = 64,                /* in one deploy */
    LISTED_SIDECARS_MAX = 64, /* entries in lifecycle.early_sidecars or lifecycle.ready_with */
};

/* Validate spec->lifecycle. Fails with ERR_INVALID or ERR_TOOBIG. The message begins with @object,
 * which names the service. */
int lifecycle_validate(const struct spec *spec, const char *object, struct err *err);

/* Remove from @spec the settings that a cluster below LIFECYCLE_LEVEL does not know. Returns true
 * if @spec had any. */
bool lifecycle_drop(struct spec *spec);

/* If the tasks of the service @old are restarted after they exit with 0, keep that for its @next
 * spec, even if that has no restart setting. */
void lifecycle_keep_restarts(const struct service *old, struct spec *next);

/* Return a shallow copy of @old that takes from @new the settings whose change needs no new
 * revision. These include a job's restart backoff and the links of a scratch directory if @old has
 * none, because release 0.10.0 read the same Kubernetes manifest without them. */
struct spec lifecycle_adopt(const struct spec *old, const struct spec *new);

/* Return true if @spec is a deploy hook. */
bool spec_is_hook(const struct spec *spec);

/* Return true if hooks in the deploy phase @turn run after the other services. */
bool hook_turn_is_post(enum hook_turn turn);

/* Return how many dependencies @spec has: its depends_on, and the hooks that it awaits. */
size_t spec_dependencies_n(const struct spec *spec);

/* Return dependency number @i of @spec, where @i is below spec_dependencies_n(). The result borrows
 * from @spec. */
struct depends_spec spec_dependency(const struct spec *spec, size_t i);

/* Return the entry for the early sidecar @name in the spec @host, or NULL. */
const struct early_sidecar *spec_early_sidecar(const struct spec *host, const char *name);

/* Return true if a task of @host cannot become ready without its sidecar @name. */
bool spec_needs_sidecar(const struct spec *host, const char *name);

#endif
