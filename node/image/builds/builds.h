/* SPDX-License-Identifier: Apache-2.0 */
/*
 * builds - handles the API calls that build images. Each @request is the method's request struct
 * from cluster/api/api_build.h, and each handler answers its call @c, now or later.
 *
 * The builds themselves wait and run in build_job.h. Loop thread.
 */
#ifndef WHERRY_NODE_IMAGE_BUILDS_BUILDS_H
#define WHERRY_NODE_IMAGE_BUILDS_BUILDS_H

struct api_call;
struct daemon;

/* Answer build.find: ask all nodes what they have built and whether they can build. */
void builds_find(struct api_call *c, const void *request);

/* Answer build.start: check the request and the caller's rights, and queue the build. */
void builds_start(struct api_call *c, const void *request);

/* Answer build.read, once the build has new output or has ended. */
void builds_read(struct api_call *c, const void *request);

/* Remove, in the background, what builds left behind when the daemon last ran. Call this when the
 * daemon starts. */
void builds_sweep(struct daemon *d);

/* Return true if the caller of @c may build for @stack on this node now. Otherwise answer @c with
 * an error and return false. */
bool builds_admit(struct api_call *c, const char *stack);

#endif
