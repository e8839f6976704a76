/* SPDX-License-Identifier: Apache-2.0 */
/*
 * init_step - run init containers ("steps") in a container's place, before its main
 * program.
 *
 * A step has its own image, spec and writable layer, but the container's ID, cgroup, log and run
 * number (which counts the container's starts). So any operation that stops, kills, limits, adopts
 * or removes the container also applies to a running step.
 *
 *     init_step_start(1) → EXITED 0 → init_step_start(2) → … → container_start()
 *
 * A file on disk, the "step note", records which step the latest process belongs to. So a step's
 * exit is never mistaken for the exit of the container's main program. A finished step need not run
 * again until the next boot. Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_CONTAINER_LIFECYCLE_INIT_STEP_H
#define WHERRY_RUNTIME_CONTAINER_LIFECYCLE_INIT_STEP_H

#include "runtime/container/container.h"

struct image;

/* Start container @id as container_start() does, but run @spec as step number @step (counted from
 * 1). After a step has succeeded, the next start may use the same @run number. Before the first
 * step, volumes are filled from the container's image. */
int init_step_start(struct runtime *rt, const char *id, int64_t run, int64_t step,
                    const struct container_spec *spec, struct err *err);

/* --- for run.c and state.c -------------------------------------------------------------------- */

/*
 * Add the progress of the init containers, from the note on disk, to @state. The caller has read
 * the rest of @state from the shim's files.
 */
void init_step_read(const struct runtime *rt, const char *id, struct container_state *state);

/* Record that @step runs next (0 means the main program), and delete the exit status and the
 * writable layer of the previous step. @before is the container's current state. The container must
 * not be running. */
int init_step_announce(struct runtime *rt, const char *id, int64_t step,
                       const struct container_state *before, struct err *err);

/* Record that the supervisor process (the shim) for @step is about to be started. */
int init_step_launch(const struct runtime *rt, const char *id, int64_t step,
                     const struct container_state *before, struct err *err);

/* Create a writable layer for a step that uses the image @ref, and protect that image from removal.
 * The caller releases *@ret_image and frees *@ret_dir, the layer's directory. */
int init_step_create(struct runtime *rt, const char *id, const char *ref, struct image *ret_image,
                     char **ret_dir, struct err *err);

/* Delete the writable layer of the last step, and stop protecting its image from removal. This is
 * cheap if the container had no steps. */
int init_step_remove(struct runtime *rt, const char *id, struct err *err);

#endif
