/* SPDX-License-Identifier: Apache-2.0 */
/*
 * container_bundle - read the user and groups that a container's first process was started with,
 * from its OCI bundle.
 */
#ifndef WHERRY_RUNTIME_CRI_CONTAINER_CONTAINER_BUNDLE_H
#define WHERRY_RUNTIME_CRI_CONTAINER_CONTAINER_BUNDLE_H

#include "runtime/cri/common/cri_message.h"

struct runtime;

/* Append the config.json of container @core_id to the empty @out. Returns false if the container
 * has not been started since the machine booted. Blocking. */
bool container_bundle_read(const struct runtime *rt, const char *core_id, struct buf *out);

/* Read the user and groups of container @core_id from its OCI bundle. @core_id is the container's
 * ID in Wherry's runtime. The result is allocated in @arena. Returns NULL if the container has not
 * been started since the machine booted. Blocking. */
CRI(ContainerUser) *container_user_read(const struct runtime *rt, const char *core_id,
                                        struct arena *arena);

#endif
