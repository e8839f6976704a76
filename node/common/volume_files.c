/* SPDX-License-Identifier: Apache-2.0 */
#include "node/common/volume_files.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/reason.h"
#include "runtime/container/mounts/mount_probe.h"
#include "runtime/volume/files_sync.h"
#include "runtime/volume/storage_identity.h"
#include "runtime/volume/volume.h"
#include "store/storage/storage.h"

char *volume_files_folder(struct runtime *rt, const struct volume *volume)
{
    return *str_or_empty(volume->folder) ? str_copy(volume->folder)
                                         : volume_folder(rt, volume->name);
}

int volume_files_update(struct runtime *rt, const struct volume *volume,
                        enum volume_files_mode mode, image_progress_cb progress, void *arg,
                        struct err *err)
{
    if (!*str_or_empty(volume->files))
        return 0;
    cleanup_free char *folder = volume_files_folder(rt, volume);
    cleanup_free char *stamp = files_volume_stamp(rt, volume->name);
    const struct files_sync sync = {.digest = volume->files,
                                    .sent_ms = volume->files_ms,
                                    .checkout = volume->checkout,
                                    .folder = folder,
                                    .stamp = stamp,
                                    .only_empty =
                                        volume->files_ms == 0 || volume_lacks_deploy(volume),
                                    .restored_ms = volume->files_restored_ms,
                                    .lacks_set = volume_lacks_deploy(volume),
                                    .marks = true,
                                    .has_writers = mode != VOLUME_FILES_WITHOUT_WRITERS,
                                    .is_optional = mode == VOLUME_FILES_IF_POSSIBLE,
                                    .users_folder = *str_or_empty(volume->folder),
                                    .progress = progress,
                                    .arg = arg};
    /* Files in an empty mount point would pass for the volume's data. */
    cleanup_free char *key = storage_key_of_volume(volume);
    if (key && storage_identity_check(rt, &(struct storage_use){.key = key}, err) < 0)
        return err->code;
    if (mount_probe(folder, err) == 0 && (!file_exists(folder) || files_sync(rt, &sync, err) == 0))
        return 0;
    if (err->reason == REASON_FILE_CONFLICT)
        str_fill(err->object, sizeof(err->object), volume->name);
    return err_wrap(err, "volume %.100s", volume->name);
}
