/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/volume/data_loss_record.h"

#include "base/base.h"
#include "base/digest.h"
#include "base/fs/file.h"
#include "base/fs/fileset.h"
#include "runtime/common/internal.h"

#include <dirent.h>
#include <unistd.h>

enum {
    RECORD_BYTES_MAX = 16 << 10,
};

char *identity_record_dir(const struct runtime *rt)
{
    return str_printf("%s/storage", rt->data_dir);
}

/* A key can be longer than a file name. */
static char *record_path(const struct runtime *rt, const char *key)
{
    char digest[DIGEST_TEXT];
    fileset_digest(key, strlen(key), digest);
    return str_printf("%s/storage/%s", rt->data_dir, digest + strlen("sha256:"));
}

bool identity_record_read(const char *path, struct identity_record *ret)
{
    cleanup_buf struct buf data = BUF_INIT;
    cleanup_of(identity_record) struct identity_record record = {0};
    struct err ignored;
    if (file_read(path, RECORD_BYTES_MAX, &data, NULL) < 0 ||
        record_decode(&identity_record_type, data.data, data.len, false, &record, &ignored) < 0 ||
        !*str_or_empty(record.key))
        return false;
    *ret = record;
    record = (struct identity_record){0};
    return true;
}

bool identity_record_load(const struct runtime *rt, const char *key, struct identity_record *ret)
{
    cleanup_free char *path = record_path(rt, key);
    return identity_record_read(path, ret);
}

int identity_record_write(const char *path, const struct identity_record *record, struct err *err)
{
    cleanup_free char *dir = str_printf("%.*s", (int)(strrchr(path, '/') - path), path);
    cleanup_buf struct buf data = BUF_INIT;
    record_encode(&identity_record_type, record, &data);
    int rv = file_write(path, data.data, data.len, 0600, err);
    return rv < 0 ? rv : file_sync_parent(dir, err); /* the directory may be new too */
}

int identity_record_save(const struct runtime *rt, const struct identity_record *record,
                         struct err *err)
{
    cleanup_free char *path = record_path(rt, record->key);
    return identity_record_write(path, record, err);
}

void identity_record_delete(const struct runtime *rt, const char *key)
{
    cleanup_free char *path = record_path(rt, key);
    unlink(path);
}

void identity_record_list(const struct runtime *rt, struct identity_record **ret, size_t *ret_n)
{
    cleanup_free char *parent = identity_record_dir(rt);
    struct identity_record *records = NULL, record;
    size_t n = 0;
    DIR *dir = opendir(parent);
    for (struct dirent *entry; dir && (entry = readdir(dir));) {
        cleanup_free char *path = str_printf("%s/%s", parent, entry->d_name);
        if (strlen(entry->d_name) == DIGEST_HEX && identity_record_read(path, &record))
            ARRAY_ADD(records, n) = record;
    }
    if (dir)
        closedir(dir);
    *ret = records;
    *ret_n = n;
}
