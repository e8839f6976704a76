/* SPDX-License-Identifier: Apache-2.0 */
/*
 * build_follow - have a node build an image, and show its output on stderr.
 */
#ifndef WHERRY_CLI_BUILDS_BUILD_FOLLOW_H
#define WHERRY_CLI_BUILDS_BUILD_FOLLOW_H

#include "cli/common/cli.h"

/* Start the build @request and wait for its end. On success the caller frees *@ret with
 * record_release(). Each printed line begins with @label. The build may list the keys of the SSH
 * agent at the socket @agent (NULL: none) and sign with them. SIGINT, SIGTERM and SIGHUP cancel the
 * build, and the call then fails with ERR_CANCELED. */
int build_follow(struct cli *cli, const struct build_start_request *request, const char *label,
                 const char *agent, struct build_result *ret, struct err *err);

#endif
