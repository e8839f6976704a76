/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/volume/identity_record.h"

#include "base/base.h"
#include "base/digest.h"
#include "base/fs/file.h"
#include "base/fs/fileset.h"
#include "runtime/common/internal.h"

#include <dirent.h>
#include <pthread.h>
#include <unistd.h>

enum {
    RECORD_BYTES_MAX = 16 << 10,
    RELEASES_MAX = 2, /* for one record, since a task may take the space first */
};

static bool (*release_reserve)(void);
static pthread_mutex_t missed_lock = PTHREAD_MUTEX_INITIALIZER; /* never held during I/O */
static struct identity_record *missed;
static size_t missed_n;

void identity_record_set_reserve(bool (*release)(void))
{
    release_reserve = release;
}

/* With a NULL @key, any missed record is copied. */
static bool copy_missed(const char *key, struct identity_record *ret)
{
    bool found = false;
    pthread_mutex_lock(&missed_lock);
    for (size_t i = 0; i < missed_n && !found; i++) {
        found = !key || str_equal(missed[i].key, key);
        if (found)
            record_copy(&identity_record_type, &missed[i], ret);
    }
    pthread_mutex_unlock(&missed_lock);
    return found;
}

/* @record may be NULL. */
static void set_missed(const char *key, const struct identity_record *record)
{
    pthread_mutex_lock(&missed_lock);
    for (size_t i = missed_n; i > 0; i--) {
        if (!str_equal(missed[i - 1].key, key))
            continue;
        record_release(&identity_record_type, &missed[i - 1]);
        missed[i - 1] = missed[--missed_n];
    }
    if (missed_n == 0)
        free(steal(&missed));
    if (record)
        record_copy(&identity_record_type, record, &LIST_ADD(missed));
    pthread_mutex_unlock(&missed_lock);
}

bool identity_record_any_missed(void)
{
    cleanup_of(identity_record) struct identity_record record = {0};
    return copy_missed(NULL, &record);
}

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
    return copy_missed(key, ret) || identity_record_read(path, ret);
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
    struct err cause;
    int rv = identity_record_write(path, record, &cause);
    for (int i = 0; i < RELEASES_MAX && rv == ERR_NOSPACE && release_reserve && release_reserve();
         i++)
        rv = identity_record_write(path, record, &cause);
    if (rv < 0)
        return err_set_from(err, &cause, rv, "%s", cause.msg);
    set_missed(record->key, NULL);
    return 0;
}

int identity_record_save_or_keep(const struct runtime *rt, const struct identity_record *record,
                                 struct err *err)
{
    const int rv = identity_record_save(rt, record, err);
    if (rv == ERR_NOSPACE)
        set_missed(record->key, record);
    return rv;
}

void identity_record_write_missed(const struct runtime *rt)
{
    for (;;) {
        cleanup_of(identity_record) struct identity_record record = {0};
        if (!copy_missed(NULL, &record))
            return;
        cleanup_free char *path = record_path(rt, record.key);
        if (identity_record_write(path, &record, NULL) < 0)
            return;
        set_missed(record.key, NULL);
    }
}

void identity_record_delete(const struct runtime *rt, const char *key)
{
    cleanup_free char *path = record_path(rt, key);
    set_missed(key, NULL);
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
