/* SPDX-License-Identifier: Apache-2.0 */
/*
 * run_step_mounts - how the builder tells wherry-image to adjust the container of a RUN step.
 *
 * buildah passes a step's mounts on to the OCI runtime. The builder adds mounts with the special
 * target paths below. wherry-image replaces these mounts in the OCI bundle before the runtime reads
 * it.
 */
#ifndef WHERRY_RUNTIME_IMAGE_FORMAT_RUN_STEP_MOUNTS_H
#define WHERRY_RUNTIME_IMAGE_FORMAT_RUN_STEP_MOUNTS_H

#define BUILD_STEP_PREFIX "/dev/.wherry/"

/* An ordinary mount; the real target path follows this prefix. Given the real target directly,
 * buildah 1.28 would delete that path from the image after the step. */
#define BUILD_STEP_MOUNT BUILD_STEP_PREFIX "mount"
/* A mount whose changes are discarded after the step; the real target path follows this prefix. */
#define BUILD_STEP_OVERLAY BUILD_STEP_PREFIX "overlay"
/* An optional suffix for the two kinds of target above, followed by the path to mount within the
 * source. Given that path directly, buildah 1.28 would follow its symbolic links out of the stage.
 */
#define BUILD_STEP_SOURCE "/.wherry-source"
/* Sets an environment variable to the mounted file's content; its name follows this prefix. */
#define BUILD_STEP_ENV BUILD_STEP_PREFIX "env/"
/* The mounted file's content replaces the last argument of the command. */
#define BUILD_STEP_SCRIPT BUILD_STEP_PREFIX "script"
/* The step gets an empty network namespace. */
#define BUILD_STEP_NO_NETWORK BUILD_STEP_PREFIX "no-network"
/* The step can run BUILD_HELPER_PATH. Use this only in a stage whose image is not kept. */
#define BUILD_STEP_HELPER BUILD_STEP_PREFIX "helper"

/* The path of wherry-image inside the build's sandbox. */
#define BUILD_HELPER_PATH "/etc/wherry-image"

/* "wherry-image select-files JSON" puts the matching files (base/dockerfile/staging.h) from
 * BUILD_SELECT_FROM into BUILD_SELECT_TO. JSON has "sources", and may have "exclude", "mode" and
 * "parents". */
#define BUILD_SELECT_FROM "/source"
#define BUILD_SELECT_TO   "/selected"

#endif
