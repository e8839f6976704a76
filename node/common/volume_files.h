/* SPDX-License-Identifier: Apache-2.0 */
/*
 * volume_files - a volume that stands for a directory beside a Compose file, on this machine.
 *
 * A user's own directory (volume.folder) is never mounted or linked below the data directory, where
 * the volume is only an empty placeholder. So nothing that deletes volumes can reach it. Blocking;
 * any thread.
 */
#ifndef WHERRY_NODE_COMMON_VOLUME_FILES_H
#define WHERRY_NODE_COMMON_VOLUME_FILES_H

#include "runtime/image/image.h"
#include "store/model.h"

/* The directory that has the content of @volume, which the caller frees. It may not exist yet. */
char *volume_files_folder(struct runtime *rt, const struct volume *volume);

/* Merge the files that the last deploy sent into @volume. Does nothing if there are none, or if the
 * volume's directory does not exist. */
int volume_files_update(struct runtime *rt, const struct volume *volume, image_progress_cb progress,
                        void *arg, struct err *err);

#endif
