/* SPDX-License-Identifier: Apache-2.0 */
/*
 * step_select - select the files of a stage for a COPY
 * (runtime/image/format/run_step_mounts.h).
 *
 * Runs as the command of a build's RUN step, confined by that step's container.
 */
#ifndef WHERRY_RUNTIME_IMAGE_HELPER_STEP_SELECT_H
#define WHERRY_RUNTIME_IMAGE_HELPER_STEP_SELECT_H

struct err;

/* Put the files that the JSON object @request selects from BUILD_SELECT_FROM into BUILD_SELECT_TO.
 * Returns ERR_NOTFOUND if no file matches. */
int step_select_run(const char *request, struct err *err);

#endif
