/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/volume/old_data.h"

#include "base/base.h"
#include "base/clock.h"
#include "base/file.h"
#include "runtime/volume/volume.h"

#include <unistd.h>

static char *note_path(const struct runtime *rt, const char *name)
{
    cleanup_free char *relative = str_printf(".old/%s", name);
    return volume_folder(rt, relative);
}

char *old_data_name(const struct runtime *rt, const char *volume)
{
    for (int n = 1;; n++) {
        cleanup_free char *name = str_printf("%.98s" VOLUME_REPLACED "%d", volume, n);
        cleanup_free char *path = volume_folder(rt, name);
        if (!file_exists(path))
            return steal(&name);
    }
}

int old_data_note(const struct runtime *rt, const char *name, const char *volume,
                  const char *reason, struct err *err)
{
    cleanup_of(old_note) struct old_note note = {
        .volume = str_copy(volume), .reason = str_copy(reason), .since_ms = clock_wall_ms()};
    cleanup_buf struct buf bytes = BUF_INIT;
    cleanup_free char *directory = note_path(rt, "");
    cleanup_free char *path = note_path(rt, name);
    record_encode(&old_note_type, &note, &bytes);
    if (file_mkdirs(directory, 0700, err) < 0)
        return err->code;
    return file_write(path, bytes.data, bytes.len, 0600, err);
}

void old_data_forget(const struct runtime *rt, const char *name)
{
    cleanup_free char *path = note_path(rt, name);
    unlink(path);
}
