/* SPDX-License-Identifier: Apache-2.0 */
/*
 * tool_version - is the installed HAProxy or buildah new enough?
 *
 * Blocking; any thread. A binary is run once, and again only after it was replaced.
 */
#ifndef WHERRY_RUNTIME_COMMON_TOOL_VERSION_H
#define WHERRY_RUNTIME_COMMON_TOOL_VERSION_H

struct err;

enum tool {
    TOOL_HAPROXY,
    TOOL_BUILDAH,
    TOOL_COUNT,
};

/* Returns ERR_UNSUPPORTED, naming both versions, if the installed @tool is too old. Returns 0
 * otherwise, also if it is missing or does not tell its version. */
int tool_version_check(enum tool tool, struct err *err);

#endif
