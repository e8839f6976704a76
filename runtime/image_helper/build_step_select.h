/* SPDX-License-Identifier: Apache-2.0 */
/*
 * build_step_select - select the files of a stage for a COPY
 * (runtime/image/format/run_step_mounts.h).
 *
 * Runs as the command of a build's RUN step, confined by that step's container.
 */
#ifndef WHERRY_RUNTIME_IMAGE_HELPER_BUILD_STEP_SELECT_H
#define WHERRY_RUNTIME_IMAGE_HELPER_BUILD_STEP_SELECT_H

struct err;

/* Stage the files that the JSON object @request asks for. ERR_NOTFOUND if there are none. */
int step_select_run(const char *request, struct err *err);

#endif
