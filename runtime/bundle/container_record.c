/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/bundle/container_record.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/reason.h"
#include "runtime/bundle/container_check.h"
#include "runtime/bundle/container_json.h"
#include "runtime/common/internal.h"

#include <jansson.h>

enum {
    RECORD_MAX = 8 << 20,
    VERSION = 1,
};

bool container_record_id_ok(const char *id)
{
    return id && *id && strlen(id) <= 32 && id[0] != '-' &&
           strspn(id, "abcdefghijklmnopqrstuvwxyz0123456789-") == strlen(id);
}

int container_record_save(const char *path, const struct container_spec *spec,
                          const char *image_digest, struct err *err)
{
    json_t *json = container_json_write(spec, err);
    if (!json)
        return ERR_INVALID;
    json_object_set_new(json, "version", json_integer(VERSION));
    json_object_set_new(json, "image_digest", json_string(image_digest));
    cleanup_free char *text = json_dumps(json, JSON_INDENT(1));
    json_decref(json);
    if (strlen(text) > RECORD_MAX)
        return err_set(err, ERR_INVALID, "container %s: options are too large (limit %d MiB)",
                       spec->id, RECORD_MAX >> 20);
    return file_write(path, text, strlen(text), 0600, err);
}

int container_record_read(const struct runtime *rt, const char *id, json_t **ret_json,
                          struct err *err)
{
    if (!container_record_id_ok(id))
        return err_set(err, ERR_INVALID, "invalid container ID '%s'", str_or_empty(id));
    cleanup_free char *path = str_printf("%s/containers/%s/spec.json", rt->data_dir, id);
    if (!file_exists(path))
        return err_set_reason(err, ERR_NOTFOUND, REASON_NO_SUCH_CONTAINER, id,
                              "no such container: %s", id);
    cleanup_buf struct buf text = BUF_INIT;
    int rv = file_read(path, RECORD_MAX, &text, err);
    if (rv < 0)
        return rv;
    json_t *json = json_loadb(text.data, text.len, 0, NULL);
    if (json_integer_value(json_object_get(json, "version")) != VERSION ||
        !json_is_string(json_object_get(json, "image_digest"))) {
        json_decref(json);
        return err_set(err, ERR_CORRUPT, "%s is corrupt; remove the container", path);
    }
    *ret_json = json;
    return 0;
}

int container_record_load(const struct runtime *rt, const char *id,
                          struct container_record *ret_record, struct err *err)
{
    struct container_record record = {0};
    struct err why = {0};
    json_t *json;
    int rv = container_record_read(rt, id, &json, err);
    if (rv < 0)
        return rv;
    rv = container_json_read(json, &record.spec, &why);
    if (rv == 0)
        rv = container_check(&record.spec, &why);
    if (rv == 0 && !str_equal(record.spec.id, id))
        rv = err_set(&why, ERR_CORRUPT, "it belongs to container %s", record.spec.id);
    record.image_digest = str_copy(json_string_value(json_object_get(json, "image_digest")));
    json_decref(json);
    if (rv < 0) {
        container_record_release(&record);
        return err_set(err, ERR_CORRUPT,
                       "containers/%s/spec.json is corrupt (%.120s); remove the container", id,
                       why.msg);
    }
    *ret_record = record;
    return 0;
}

void container_record_release(struct container_record *record)
{
    record_release(&container_spec_type, &record->spec);
    free(record->image_digest);
    record->image_digest = NULL;
}
