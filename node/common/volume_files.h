/* SPDX-License-Identifier: Apache-2.0 */
/*
 * volume_files - copies deployed files into a volume on this machine. Such a volume
 * replaces the bind mount of a directory next to a Compose file.
 *
 * A volume may keep its content in the user's own directory (volume.folder). That directory is
 * never mounted or linked below the data directory, which has only an empty placeholder for the
 * volume. So code that deletes volumes cannot reach the user's files. Blocking; any thread.
 */
#ifndef WHERRY_NODE_COMMON_VOLUME_FILES_H
#define WHERRY_NODE_COMMON_VOLUME_FILES_H

#include "runtime/image/image.h"
#include "store/model.h"

/* Return the path of the directory with the content of @volume. The caller frees the path. The
 * directory may not exist yet. */
char *volume_files_folder(struct runtime *rt, const struct volume *volume);

enum volume_files_mode {
    /* Tasks may be writing. If a program's version of a file would have to be set aside, fail with
     * REASON_FILE_CONFLICT and the volume as the object (node/task/storage/file_conflicts.h). */
    VOLUME_FILES_BESIDE_WRITERS,
    /* Likewise, but a merge that is refused or fails is no error if the volume has been filled. */
    VOLUME_FILES_IF_POSSIBLE,
    /* The caller keeps the volume's writers stopped, so their files may be set aside. */
    VOLUME_FILES_WITHOUT_WRITERS,
};

/* Merge the files that the last deploy sent into @volume. Does nothing if there are none, or if the
 * volume's directory does not exist. */
int volume_files_update(struct runtime *rt, const struct volume *volume,
                        enum volume_files_mode mode, image_progress_cb progress, void *arg,
                        struct err *err);

#endif
