/* SPDX-License-Identifier: Apache-2.0 */
/*
 * tool_version - check that the installed HAProxy or buildah is new enough.
 *
 * Blocking; any thread. The version is cached until the binary is replaced.
 */
#ifndef WHERRY_RUNTIME_COMMON_TOOL_VERSION_H
#define WHERRY_RUNTIME_COMMON_TOOL_VERSION_H

struct err;

enum tool {
    TOOL_HAPROXY,
    TOOL_BUILDAH,
    TOOL_COUNT,
};

/* Return ERR_UNSUPPORTED if the installed @tool is too old. The message names the installed and the
 * required version. Returns 0 otherwise, even if the tool is missing or does not print its version.
 */
int tool_version_check(enum tool tool, struct err *err);

#endif
