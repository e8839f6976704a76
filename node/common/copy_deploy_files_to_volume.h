/* SPDX-License-Identifier: Apache-2.0 */
/*
 * copy_deploy_files_to_volume - copies deployed files into a volume on this machine. Such a volume
 * replaces the bind mount of a directory next to a Compose file.
 *
 * A volume may keep its content in the user's own directory (volume.folder). That directory is
 * never mounted or linked below the data directory, which has only an empty placeholder for the
 * volume. So code that deletes volumes cannot reach the user's files. Blocking; any thread.
 */
#ifndef WHERRY_NODE_COMMON_COPY_DEPLOY_FILES_TO_VOLUME_H
#define WHERRY_NODE_COMMON_COPY_DEPLOY_FILES_TO_VOLUME_H

#include "runtime/image/image.h"
#include "store/model.h"

/* Return the path of the directory with the content of @volume. The caller frees the path. The
 * directory may not exist yet. */
char *volume_files_folder(struct runtime *rt, const struct volume *volume);

/* Merge the files that the last deploy sent into @volume. Does nothing if there are none, or if the
 * volume's directory does not exist. */
int volume_files_update(struct runtime *rt, const struct volume *volume, image_progress_cb progress,
                        void *arg, struct err *err);

#endif
