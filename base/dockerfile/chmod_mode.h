/* SPDX-License-Identifier: Apache-2.0 */
/*
 * chmod_mode - the file modes of COPY --chmod. Pure.
 */
#ifndef WHERRY_BASE_DOCKERFILE_CHMOD_MODE_H
#define WHERRY_BASE_DOCKERFILE_CHMOD_MODE_H

#include <sys/types.h>

/* Apply @text, an octal or symbolic mode as for chmod(1), to *@mode, which includes the file's
 * type. False if @text is invalid. */
bool chmod_mode_apply(const char *text, mode_t *mode);

#endif
