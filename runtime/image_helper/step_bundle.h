/* SPDX-License-Identifier: Apache-2.0 */
/*
 * step_bundle - adjust the OCI bundle of a build's RUN step
 * (runtime/image/format/run_step_mounts.h).
 *
 * Runs inside the build's sandbox, with the rights of buildah, in the bundle's directory.
 */
#ifndef WHERRY_RUNTIME_IMAGE_HELPER_STEP_BUNDLE_H
#define WHERRY_RUNTIME_IMAGE_HELPER_STEP_BUNDLE_H

struct err;

/* Apply the builder's special mounts to config.json. Call this before the container is created. */
int step_bundle_prepare(struct err *err);

/* After the container has ended, remove the empty mount points that it added to the image. */
int step_bundle_clean(struct err *err);

#endif
