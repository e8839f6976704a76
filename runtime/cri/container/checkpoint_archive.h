/* SPDX-License-Identifier: Apache-2.0 */
/*
 * checkpoint_archive - CheckpointContainer, which the kubelet calls to save a running container for
 * analysis.
 *
 * The tar archive has the layout that CRI-O and containerd write, and that checkpointctl reads:
 * checkpoint/ with CRIU's images, rootfs-diff.tar with the writable layer, and JSON files about the
 * container. The container is frozen meanwhile, and then goes on. Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_CRI_CONTAINER_CHECKPOINT_ARCHIVE_H
#define WHERRY_RUNTIME_CRI_CONTAINER_CHECKPOINT_ARCHIVE_H

#include "runtime/cri/common/cri_call.h"

struct runtime;

/* Write the archive to @request->location, durably and readable only by root. It appears whole or
 * not at all, and never replaces a file. */
int cri_checkpoint_container(struct cri_call *call, const CRI(CheckpointContainerRequest) *request,
                             CRI(CheckpointContainerResponse) *response, struct err *err);

/* Resume the container @id if an earlier process has died in the middle of its checkpoint. This
 * waits until CRIU has ended. */
void checkpoint_archive_recover(struct runtime *rt, const char *id);

#endif
