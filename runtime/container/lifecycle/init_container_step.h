/* SPDX-License-Identifier: Apache-2.0 */
/*
 * init_container_step - run init containers ("steps") in a container's place, before its main
 * program.
 *
 * A step has its own image, spec and writable layer, but the container's ID, cgroup, log and run
 * number. So whatever stops, kills, limits, adopts or removes the container does that to a step.
 *
 *     container_start_step(1) → EXITED 0 → container_start_step(2) → … → container_start()
 *
 * A note on disk records which step the latest process belongs to, so a step's exit is never taken
 * for that of the container's program. A finished step need not run again until the next boot.
 * Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_CONTAINER_LIFECYCLE_INIT_CONTAINER_STEP_H
#define WHERRY_RUNTIME_CONTAINER_LIFECYCLE_INIT_CONTAINER_STEP_H

#include "runtime/container/container.h"

struct image;

/* As container_start(), but run @spec as step number @step (from 1). After a step that succeeded,
 * @run may be the same again. Volumes are filled from the container's image before the first. */
int container_start_step(struct runtime *rt, const char *id, int64_t run, int64_t step,
                         const struct container_spec *spec, struct err *err);

/* --- for run.c and state.c -------------------------------------------------------------------- */

/*
 * Add the progress of the init containers, from the note on disk, to @state. The caller has read
 * the rest of @state from the shim's files.
 */
void step_read(const struct runtime *rt, const char *id, struct container_state *state);

/* Note that @step (0: the container's program) is next, and forget the exit and the layer of the
 * step before. @before is the container's state; nothing of it runs. */
int step_announce(struct runtime *rt, const char *id, int64_t step,
                  const struct container_state *before, struct err *err);

/* Note that the shim of that step is about to be started. */
int step_launch(const struct runtime *rt, const char *id, int64_t step,
                const struct container_state *before, struct err *err);

/* Make a writable layer for a step with the image @ref, and hold that image. The caller releases
 * *@ret_image and frees *@ret_dir. */
int step_create(struct runtime *rt, const char *id, const char *ref, struct image *ret_image,
                char **ret_dir, struct err *err);

/* Delete the layer of the last step, and let go of its image. Cheap for a container that had none.
 */
int step_remove(struct runtime *rt, const char *id, struct err *err);

#endif
