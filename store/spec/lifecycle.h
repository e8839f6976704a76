/* SPDX-License-Identifier: Apache-2.0 */
/*
 * lifecycle - validate and interpret the settings in lifecycle_spec.h: deploy hooks, early sidecars
 * and rollout behavior. Pure functions; any thread.
 */
#ifndef WHERRY_STORE_SPEC_LIFECYCLE_H
#define WHERRY_STORE_SPEC_LIFECYCLE_H

#include "store/model.h"

enum {
    LIFECYCLE_LEVEL = 11,
    ROLLOUT_DEADLINE_MS = 10 * 60 * 1000, /* the default */
    DEPLOY_HOOKS_MAX = 64,                /* in one deploy */
    LISTED_SIDECARS_MAX = 64,
};

/* Refuse invalid settings of @spec with ERR_INVALID. The message begins with @object. */
int lifecycle_validate(const struct spec *spec, const char *object, struct err *err);

/* Remove from @spec what a cluster below LIFECYCLE_LEVEL does not know. Returns false if it has
 * nothing of that. */
bool lifecycle_drop(struct spec *spec);

/* Return a shallow copy of @old with those settings of @new that make no revision. That includes a
 * job's backoff if @old has none, because release 0.10.0 read the same manifest without one. */
struct spec lifecycle_adopt(const struct spec *old, const struct spec *new);

/* Return true if @spec is a job that runs at certain moments of a deploy. */
bool spec_is_hook(const struct spec *spec);

/* Return true if hooks with this @turn run after the other services. */
bool hook_turn_is_post(enum hook_turn turn);

/* Return how many dependencies @spec has: its depends_on, and the hooks that it awaits. */
size_t spec_dependencies_n(const struct spec *spec);

/* Return dependency @i of those. It borrows from @spec. */
struct depends_spec spec_dependency(const struct spec *spec, size_t i);

/* Return the entry of @host for its early sidecar @name, or NULL. */
const struct early_sidecar *spec_early_sidecar(const struct spec *host, const char *name);

/* Return true if a task of @host cannot become ready without its sidecar @name. */
bool spec_needs_sidecar(const struct spec *host, const char *name);

#endif
