/* SPDX-License-Identifier: Apache-2.0 */
/*
 * image_prefetch - get the images of a service before its task comes to this node. Any thread.
 */
#ifndef WHERRY_NODE_TASK_AGENT_IMAGE_PREFETCH_H
#define WHERRY_NODE_TASK_AGENT_IMAGE_PREFETCH_H

#include "runtime/image/image.h"
#include "store/spec/spec.h"

/* Append a copy of a spec to *@list for each image that @spec and its init containers run. */
void image_prefetch_list(const struct spec *spec, struct spec **list, size_t *n);

/* Pull the image of @spec unless this node has it. This blocks. */
int image_prefetch(struct runtime *rt, const struct spec *spec, image_progress_cb progress,
                   void *arg, struct err *err);

#endif
