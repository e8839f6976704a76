/* SPDX-License-Identifier: Apache-2.0 */
/*
 * run_step_mounts - how the builder tells wherry-image to adjust the container of a RUN step.
 *
 * buildah passes a step's mounts on to the OCI runtime. The builder gives them these targets, and
 * wherry-image replaces them in the bundle before the runtime reads it.
 */
#ifndef WHERRY_RUNTIME_IMAGE_FORMAT_RUN_STEP_MOUNTS_H
#define WHERRY_RUNTIME_IMAGE_FORMAT_RUN_STEP_MOUNTS_H

#define BUILD_STEP_PREFIX "/dev/.wherry/"

/* Followed by the real target. buildah 1.28 would delete that from the image after the step. */
#define BUILD_STEP_MOUNT BUILD_STEP_PREFIX "mount"
/* Likewise, and what the step writes there is discarded. */
#define BUILD_STEP_OVERLAY BUILD_STEP_PREFIX "overlay"
/* May follow either target, and is followed by the path to mount within the source. buildah 1.28
 * would follow that path's links out of the stage. */
#define BUILD_STEP_SOURCE "/.wherry-source"
/* Followed by the name of a variable, which gets the file's content. */
#define BUILD_STEP_ENV BUILD_STEP_PREFIX "env/"
/* The file's content replaces the last argument of the command. */
#define BUILD_STEP_SCRIPT BUILD_STEP_PREFIX "script"
/* The step gets an empty network namespace. */
#define BUILD_STEP_NO_NETWORK BUILD_STEP_PREFIX "no-network"
/* The step can run BUILD_HELPER_PATH. For a stage whose image is not kept. */
#define BUILD_STEP_HELPER BUILD_STEP_PREFIX "helper"

/* wherry-image in the sandbox. */
#define BUILD_HELPER_PATH "/etc/wherry-image"

/* "wherry-image select-files JSON" stages files (base/dockerfile/copy_staging.h) from the first of
 * these directories into the second. JSON has "sources", and may have "exclude", "mode" and
 * "parents". */
#define BUILD_SELECT_FROM "/source"
#define BUILD_SELECT_TO   "/selected"

#endif
