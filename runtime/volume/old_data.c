/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/volume/old_data.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/time/clock.h"
#include "runtime/common/internal.h"
#include "runtime/volume/volume.h"

#include <sys/stat.h>
#include <unistd.h>

enum {
    NOTE_BYTES_MAX = 16384,
};

static char *note_path(const struct runtime *rt, const char *name)
{
    cleanup_free char *relative = str_printf(".old/%s", name);
    return volume_folder(rt, relative);
}

static char *spare_dir(const struct runtime *rt, const char *name)
{
    return str_printf("%s/old-notes/%s", rt->data_dir, name);
}

/* It is named by the volume's inode, because it stays if the disk of the volumes is replaced.
 * Returns NULL if there is no such volume. */
static char *spare_path(const struct runtime *rt, const char *name)
{
    cleanup_free char *volume = volume_folder(rt, name);
    cleanup_free char *directory = spare_dir(rt, name);
    struct stat st;
    return lstat(volume, &st) < 0 ? NULL
                                  : str_printf("%s/%" PRIu64, directory, (uint64_t)st.st_ino);
}

static int remove_spare(const struct runtime *rt, const char *name, struct err *err)
{
    cleanup_free char *directory = spare_dir(rt, name);
    if (!file_exists(directory))
        return 0;
    return file_remove_tree(directory, err) < 0 ? err->code : file_sync_parent(directory, err);
}

char *old_data_name(const struct runtime *rt, const char *volume)
{
    return old_data_name_with(rt, volume, VOLUME_REPLACED);
}

char *old_data_name_with(const struct runtime *rt, const char *volume, const char *suffix)
{
    for (int n = 1;; n++) {
        cleanup_free char *name = str_printf("%.98s%s%d", volume, suffix, n);
        cleanup_free char *path = volume_folder(rt, name);
        if (!file_exists(path))
            return steal(&name);
    }
}

int old_data_note(const struct runtime *rt, const char *name, const char *volume,
                  const char *reason, struct err *err)
{
    return old_data_note_entry(rt, name, volume, "", reason, err);
}

int old_data_note_entry(const struct runtime *rt, const char *name, const char *volume,
                        const char *entry, const char *reason, struct err *err)
{
    cleanup_of(old_note) struct old_note note = {.volume = str_copy(volume),
                                                 .reason = str_copy(reason),
                                                 .since_ms = clock_wall_ms(),
                                                 .was_copied = str_equal(name, volume),
                                                 .entry = str_copy(entry)};
    return old_data_write(rt, name, &note, err);
}

int old_data_write(const struct runtime *rt, const char *name, const struct old_note *note,
                   struct err *err)
{
    cleanup_buf struct buf bytes = BUF_INIT;
    cleanup_free char *directory = note_path(rt, "");
    cleanup_free char *path = note_path(rt, name);
    record_encode(&old_note_type, note, &bytes);
    struct err why;
    if (file_mkdirs(directory, 0700, &why) == 0 &&
        file_write(path, bytes.data, bytes.len, 0600, &why) == 0)
        return remove_spare(rt, name, err);
    cleanup_free char *spare =
        why.code == ERR_NOSPACE && note->was_copied ? spare_path(rt, name) : NULL;
    cleanup_free char *spares = spare_dir(rt, name);
    if (!spare)
        return err_set_from(err, &why, why.code, "%s", why.msg);
    return file_mkdirs(spares, 0700, err) < 0 ? err->code
                                              : file_write(spare, bytes.data, bytes.len, 0600, err);
}

size_t old_data_stem(const char *name)
{
    const char *suffix = str_or_empty(strrchr(name, '.'));
    const char *number = str_starts(suffix, VOLUME_REPLACED) ? suffix + strlen(VOLUME_REPLACED)
                         : str_starts(suffix, VOLUME_OLD)    ? suffix + strlen(VOLUME_OLD)
                                                             : "";
    if (*name == '_' && str_starts(suffix, VOLUME_FILES))
        number = suffix + strlen(VOLUME_FILES);
    return *number && !number[strspn(number, "0123456789")] ? (size_t)(suffix - name) : 0;
}

bool old_data_is_of_layer(const char *name)
{
    const size_t stem = old_data_stem(name);
    return stem > 0 && str_starts(name + stem, VOLUME_FILES);
}

void old_data_read(const struct runtime *rt, const char *name, struct old_note *ret)
{
    cleanup_free char *path = note_path(rt, name);
    cleanup_free char *spare = spare_path(rt, name);
    cleanup_free char *directory = volume_folder(rt, name);
    cleanup_buf struct buf bytes = BUF_INIT;
    const size_t stem = old_data_stem(name);
    struct err ignored;
    struct stat st;
    if (file_read(spare && file_exists(spare) ? spare : path, NOTE_BYTES_MAX, &bytes, &ignored) ==
            0 &&
        record_decode(&old_note_type, bytes.data, bytes.len, false, ret, &ignored) == 0)
        return;
    const char *reason = stem == 0                             ? "its services use another copy"
                         : str_starts(name + stem, VOLUME_OLD) ? "set aside by replication"
                         : old_data_is_of_layer(name)          ? "written outside any volume"
                                                               : "replaced by a restore";
    *ret = (struct old_note){.volume = str_printf("%.*s", (int)(stem ?: strlen(name)), name),
                             .reason = str_copy(reason),
                             .since_ms = stat(directory, &st) == 0 ? st.st_ctime * 1000 : 0};
    if (old_data_is_of_layer(name))
        free(steal(&ret->volume));
}

void old_data_forget(const struct runtime *rt, const char *name)
{
    cleanup_free char *path = note_path(rt, name);
    unlink(path);
    remove_spare(rt, name, &(struct err){0});
}
