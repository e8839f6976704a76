/* SPDX-License-Identifier: Apache-2.0 */
#include "node/network/mesh/mesh_file.h"

#include "base/base.h"
#include "base/digest.h"
#include "base/fs/file.h"
#include "runtime/net/wireguard/wireguard.h"

static const char magic[4] = {'W', 'H', 'M', '1'};

enum {
    HEADER_BYTES = sizeof(magic) + DIGEST_BYTES,
    FILE_MAX = 1 << 20,
};

static char *path_of(const char *data_dir)
{
    return str_printf("%s/identity/mesh", data_dir);
}

static void wipe(struct buf *data)
{
    if (data->len > 0)
        explicit_bzero(data->data, data->len);
}

static int decode(const struct buf *data, struct mesh_file *ret, struct err *err)
{
    unsigned char hash[DIGEST_BYTES];
    struct mesh_file file;
    if (data->len < HEADER_BYTES || memcmp(data->data, magic, sizeof(magic)) != 0)
        return err_set(err, ERR_CORRUPT, "unknown format");
    const char *record = data->data + HEADER_BYTES;
    const size_t len = data->len - HEADER_BYTES;
    digest_of(record, len, hash);
    if (memcmp(hash, data->data + sizeof(magic), sizeof(hash)) != 0)
        return err_set(err, ERR_CORRUPT, "checksum mismatch");
    if (record_decode(&mesh_file_type, record, len, false, &file, err) < 0)
        return err->code;
    if (file.private_key.len != WIREGUARD_KEY_BYTES) {
        mesh_file_release(&file);
        return err_set(err, ERR_CORRUPT, "invalid key");
    }
    *ret = file;
    return 0;
}

int mesh_file_load(const char *data_dir, struct mesh_file *ret, struct err *err)
{
    cleanup_free char *path = path_of(data_dir);
    cleanup_buf struct buf data = BUF_INIT;
    int rv = file_read(path, FILE_MAX, &data, err);
    if (rv == 0 && (rv = decode(&data, ret, err)) < 0)
        err_wrap(err, "%s", path);
    wipe(&data);
    return rv;
}

int mesh_file_save(const char *data_dir, const struct mesh_file *file, struct err *err)
{
    cleanup_free char *path = path_of(data_dir);
    cleanup_buf struct buf record = BUF_INIT;
    cleanup_buf struct buf data = BUF_INIT;
    unsigned char hash[DIGEST_BYTES];
    record_encode(&mesh_file_type, file, &record);
    digest_of(record.data, record.len, hash);
    buf_append(&data, magic, sizeof(magic));
    buf_append(&data, hash, sizeof(hash));
    buf_append(&data, record.data, record.len);
    int rv = file_write(path, data.data, data.len, 0600, err);
    wipe(&record);
    wipe(&data);
    return rv;
}

void mesh_file_renew_key(struct mesh_file *file)
{
    struct wireguard_key key;
    wireguard_key_generate(&key);
    if (file->private_key.len > 0)
        explicit_bzero(file->private_key.data, file->private_key.len);
    bytes_set(&file->private_key, key.bytes, sizeof(key.bytes));
    explicit_bzero(&key, sizeof(key));
}

void mesh_file_release(struct mesh_file *file)
{
    if (file->private_key.len > 0)
        explicit_bzero(file->private_key.data, file->private_key.len);
    record_release(&mesh_file_type, file);
}
