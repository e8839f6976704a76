/* SPDX-License-Identifier: Apache-2.0 */
/*
 * config_symlinks - lay out a directory of configs and secrets as the kubelet does.
 *
 * This applies to a scratch mount with "links" (store/spec/pod_spec.h). Scripts of Helm charts rely
 * on the layout to list each key once:
 *
 *     TARGET/..VERSION/KEY   the mounted file
 *     TARGET/..data          a link to ..VERSION
 *     TARGET/KEY             a link to ..data/KEY
 *
 * @step is the number of an init container, or 0 for the main container. Any thread.
 */
#ifndef WHERRY_NODE_TASK_AGENT_CONFIG_SYMLINKS_H
#define WHERRY_NODE_TASK_AGENT_CONFIG_SYMLINKS_H

#include <stdint.h>

struct container_spec;
struct err;
struct runtime;
struct scratch_mount;
struct spec;

/* Append the mount @scratch of @spec to @to, which describes @step of container @id. Also move the
 * configs and secrets that @to mounts in it to ..VERSION. Nothing is created. */
void config_symlinks_add_mount(const struct runtime *rt, const char *id, const struct spec *spec,
                               int64_t step, const struct scratch_mount *scratch,
                               struct container_spec *to);

/* Create the directory of that mount and its links, unless they exist. Blocking. */
int config_symlinks_create(const struct runtime *rt, const char *id, const struct spec *spec,
                           int64_t step, const struct scratch_mount *scratch, struct err *err);

#endif
