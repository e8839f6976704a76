/* SPDX-License-Identifier: Apache-2.0 */
/*
 * builds - the handlers of cluster/api/api_build.h.
 *
 * Builds run one after the other, on a thread that starts with the first. Loop thread.
 */
#ifndef WHERRY_NODE_IMAGE_BUILDS_BUILDS_H
#define WHERRY_NODE_IMAGE_BUILDS_BUILDS_H

#include <stdbool.h>

struct api_call;
struct daemon;

/* Answer build.find: ask all nodes what they have built and whether they can build. */
void builds_find(struct api_call *c, const void *request);

/* Answer build.start. */
void builds_start(struct api_call *c, const void *request);

/* Answer build.read, once there is news. */
void builds_read(struct api_call *c, const void *request);

/* At the daemon's start: remove what a build of the previous daemon left, in the background. */
void builds_sweep(struct daemon *d);

/* Answer @c and return false if its caller may not see @stack, or if no node can build yet. */
bool builds_admit(struct api_call *c, const char *stack);

#endif
