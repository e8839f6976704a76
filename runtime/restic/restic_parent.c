/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/restic/restic_parent.h"

#include "base/base.h"
#include "base/digest.h"
#include "base/fs/file.h"
#include "runtime/common/file_stamps.h"
#include "runtime/restic/restic_cache.h"
#include "runtime/restic/restic_run.h"

#define DIRECTORY "stamps-1" /* the number is the version of the format */

/* A file has the snapshot's ID, and then the stamps as they are in memory. */
enum {
    ID_LEN = RESTIC_ID_SIZE - 1,
    FILE_MAX_BYTES = 256 << 20,
};

static char *path_of(const struct restic *r, const struct restic_backup *backup)
{
    unsigned char hash[DIGEST_BYTES];
    char hex[2 * DIGEST_BYTES + 1];
    digest_of(backup->path, strlen(backup->path), hash);
    hex_encode(hash, sizeof(hash), hex);
    cleanup_free char *name = str_printf(DIRECTORY "/%s", hex);
    return restic_cache_path(r->rt, r->access->url, name);
}

static bool is_listed(const struct restic *r, const char *id)
{
    cleanup_buf struct buf ids = BUF_INIT;
    struct err ignored;
    return restic_list_files(r, "snapshots", &ids, &ignored) == 0 &&
           strstr(str_or_empty(ids.data), id);
}

bool restic_parent_find(const struct restic *r, const struct restic_backup *backup,
                        char ret_id[RESTIC_ID_SIZE])
{
    cleanup_free char *path = path_of(r, backup);
    cleanup_buf struct buf file = BUF_INIT;
    struct err ignored;
    if (file_read(path, FILE_MAX_BYTES, &file, &ignored) < 0 || file.len < ID_LEN ||
        (file.len - ID_LEN) % sizeof(struct file_stamp) != 0)
        return false;
    const struct file_stamps before = {.files = (void *)(file.data + ID_LEN),
                                       .files_n = (file.len - ID_LEN) / sizeof(struct file_stamp),
                                       .known = true};
    memcpy(ret_id, file.data, ID_LEN);
    ret_id[ID_LEN] = '\0';
    return restic_is_id(ret_id) && file_stamps_agree(&before, backup->originals) &&
           is_listed(r, ret_id);
}

void restic_parent_keep(const struct restic *r, const struct restic_backup *backup, const char *id)
{
    const struct file_stamps *stamps = backup->originals;
    cleanup_free char *directory = restic_cache_path(r->rt, r->access->url, DIRECTORY);
    cleanup_free char *path = path_of(r, backup);
    cleanup_buf struct buf file = BUF_INIT;
    struct err ignored;
    if (!stamps->known || file_mkdirs(directory, 0700, &ignored) < 0)
        return;
    buf_append(&file, id, ID_LEN);
    if (stamps->files_n > 0)
        buf_append(&file, stamps->files, stamps->files_n * sizeof(*stamps->files));
    file_write(path, file.data, file.len, 0600, &ignored);
}
