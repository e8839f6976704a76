/* SPDX-License-Identifier: Apache-2.0 */
/*
 * user - the identity that a container's first process was started with.
 */
#ifndef WHERRY_RUNTIME_CRI_CONTAINER_USER_H
#define WHERRY_RUNTIME_CRI_CONTAINER_USER_H

#include "runtime/cri/common/message.h"

struct runtime;

/* Read it into @arena from the bundle of the core's container @core_id. NULL if that has not been
 * started in this boot. Blocking. */
CRI(ContainerUser) *container_user_read(const struct runtime *rt, const char *core_id,
                                        struct arena *arena);

#endif
