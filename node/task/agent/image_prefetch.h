/* SPDX-License-Identifier: Apache-2.0 */
/*
 * image_prefetch - get the images of a service before its task comes to this node. Any thread.
 */
#ifndef WHERRY_NODE_TASK_AGENT_IMAGE_PREFETCH_H
#define WHERRY_NODE_TASK_AGENT_IMAGE_PREFETCH_H

#include "runtime/image/image.h"
#include "store/spec/spec.h"

/* For each image that @spec and its init containers run, append a spec for image_prefetch() to the
 * array *@list of *@n items. The caller frees it with record_free_list(). */
void image_prefetch_list(const struct spec *spec, struct spec **list, size_t *n);

/* Pull the image of @spec unless this node has it, and report to @progress with @arg meanwhile.
 * This blocks. Returns 0, or a negative code with @err set. */
int image_prefetch(struct runtime *rt, const struct spec *spec, image_progress_cb progress,
                   void *arg, struct err *err);

#endif
