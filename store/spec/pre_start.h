/* SPDX-License-Identifier: Apache-2.0 */
/*
 * pre_start - derive the settings of each init container from its service's spec (pod_spec.h).
 *
 * A "step" is the number of one container of a task. The init containers are steps 1 to
 * spec->pre_start_n, and step 0 is the main container. Pure functions; any thread.
 */
#ifndef WHERRY_STORE_SPEC_PRE_START_H
#define WHERRY_STORE_SPEC_PRE_START_H

#include "store/spec/spec.h"

struct err;
struct task;

/* Make *@ret_spec a copy of @spec with the image, process and options of @step, which is not 0. The
 * copy keeps the mounts, configs and secrets of all steps, at the same indexes. Use pre_start_has()
 * to find those that @step gets. */
void pre_start_spec(const struct spec *spec, int64_t step, struct spec *ret_spec);

/* Return true if @step gets the mount or file at @target that is declared for the step @owner. A
 * step's own mount hides a mount that the step would inherit at the same path. */
bool pre_start_has(const struct spec *spec, int64_t step, int64_t owner, const char *target);

/* Return true if @step gets the config or secret @ref, which may be a file or a variable. */
bool pre_start_has_content(const struct spec *spec, int64_t step, const struct content_ref *ref);

/* Remove the init containers from @spec, along with the mounts, configs and secrets that only they
 * use. */
void pre_start_drop(struct spec *spec);

/* Return true if @step runs in only one task of a revision, on behalf of all of them. */
bool pre_start_is_shared(const struct spec *spec, int64_t step);

/* Return a spec that has only the image of @step and its pull settings, borrowed from @spec. The
 * image is NULL if the step uses the service's image. For step 0, return a shallow copy of all of
 * @spec. */
struct spec pre_start_image(const struct spec *spec, size_t step);

/* True when the main container of @task runs, or has run and is about to be restarted. */
bool pre_start_is_over(const struct task *task);

/* Write the name that messages use for @step to @out, such as "pre_start 2 of 3 (migrate)". */
void pre_start_title(const struct spec *spec, int64_t step, char *out, size_t size);

/* Return true if @name is a valid name for a step or a scratch directory. */
bool pod_name_is_valid(const char *name);

/* Validate the steps and scratch directories of @spec, and the uid, gid and mode of its mounts
 * (pod_check.c). */
int pod_validate(const struct spec *spec, struct err *err);

#endif
