/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/bundle/container_json.h"

#include "base/base.h"
#include "runtime/bundle/container_spec.h"

#include <jansson.h>

/* --- what the file has by another name or in another form ------------------------------------- */

static const struct {
    const char *file;  /* its name there */
    const char *group; /* the record of the options that has the field; NULL: they have it */
    const char *field;
    const char *word; /* that true stands for; NULL: it is the same value */
} others[] = {
    {"oci_runtime", NULL, "runtime", NULL}, {"init", NULL, "init", "yes"},
    {"pid_host", NULL, "pid", "host"},      {"ipc_host", NULL, "ipc", "host"},
    {"uts_host", NULL, "uts", "host"},      {"cgroupns_host", NULL, "cgroup", "host"},
    {"userns", NULL, "userns", "auto"},     {"log_none", "logging", "driver", "none"},
    {"io_weight", "blkio", "weight", NULL}, {"cgroupns_private", NULL, "cgroup", "private"},
};

/* Lists of pairs, there "K=V". */
static const char *const pairs[] = {"labels", "sysctls", "annotations"};

/* Numbers of the log, in logging.options. */
static const char *const log_options[][2] = {{"log_max_bytes", "max-size"},
                                             {"log_files", "max-file"}};

/* The kinds in "io", and their lists in blkio. */
static const char *const io_kinds[][2] = {{"weight", "weights"},
                                          {"read_bps", "read_bps"},
                                          {"write_bps", "write_bps"},
                                          {"read_iops", "read_iops"},
                                          {"write_iops", "write_iops"}};

/* --- to JSON ---------------------------------------------------------------------------------- */

static json_t *record_value(const struct record_type *type, const void *record, struct err *err);

static json_t *list_value(const struct field *f, const void *items, size_t n, struct err *err)
{
    json_t *array = json_array();
    for (size_t i = 0; i < n; i++) {
        json_t *item = f->kind == FIELD_KIND_LIST
                           ? record_value(f->type, (const char *)items + i * f->type->size, err)
                           : json_string(str_or_empty(((char *const *)items)[i]));
        if (json_array_append_new(array, item) < 0) {
            json_decref(array);
            return NULL;
        }
    }
    return array;
}

static json_t *field_value(const struct field *f, const void *record, struct err *err)
{
    const void *value = (const char *)record + f->offset;
    switch (f->kind) {
    case FIELD_KIND_STRING:
        return json_string(*(char *const *)value);
    case FIELD_KIND_INT:
        return json_integer(*(const int64_t *)value);
    case FIELD_KIND_BOOL:
        return json_true();
    case FIELD_KIND_ENUM:
        return json_string(f->names[*(const int *)value]);
    case FIELD_KIND_RECORD:
        return record_value(f->type, value, err);
    case FIELD_KIND_LIST:
    case FIELD_KIND_STRINGS:
        return list_value(f, *(void *const *)value,
                          *(const size_t *)(const void *)((const char *)record + f->count_offset),
                          err);
    case FIELD_KIND_BYTES:
        break;
    }
    return NULL;
}

/* Without what is empty. */
static json_t *record_value(const struct record_type *type, const void *record, struct err *err)
{
    json_t *object = json_object();
    for (size_t i = 0; i < type->fields_n; i++) {
        const struct field *f = &type->fields[i];
        if (record_field_is_empty(f, record))
            continue;
        if (json_object_set_new(object, f->name, field_value(f, record, err)) < 0) {
            if (err->code == 0)
                err_set(err, ERR_INVALID, "%s: not valid UTF-8", f->name);
            json_decref(object);
            return NULL;
        }
    }
    return object;
}

static void join_pairs(json_t *file, const char *name)
{
    json_t *list = json_object_get(file, name), *pair;
    size_t i;
    json_array_foreach (list, i, pair) {
        cleanup_free char *text =
            str_printf("%s=%s", str_or_empty(json_string_value(json_object_get(pair, "key"))),
                       str_or_empty(json_string_value(json_object_get(pair, "value"))));
        json_array_set_new(list, i, json_string(text));
    }
}

static void put_log(json_t *file, json_t *options)
{
    size_t i;
    json_t *option;
    json_array_foreach (json_object_get(json_object_get(options, "logging"), "options"), i,
                        option) {
        const char *key = str_or_empty(json_string_value(json_object_get(option, "key")));
        const char *value = str_or_empty(json_string_value(json_object_get(option, "value")));
        for (size_t k = 0; k < ARRAY_SIZE(log_options); k++)
            if (strcmp(key, log_options[k][1]) == 0)
                json_object_set_new(file, log_options[k][0], json_integer(atoll(value)));
    }
    json_object_del(options, "logging");
}

static void put_io(json_t *file, json_t *options)
{
    json_t *all = json_array(), *limit;
    size_t i;
    for (size_t k = 0; k < ARRAY_SIZE(io_kinds); k++)
        json_array_foreach (json_object_get(json_object_get(options, "blkio"), io_kinds[k][1]), i,
                            limit) {
            json_object_set_new(limit, "kind", json_string(io_kinds[k][0]));
            json_array_append(all, limit);
        }
    if (json_array_size(all) > 0)
        json_object_set(file, "io", all);
    json_decref(all);
    json_object_del(options, "blkio");
}

/* An empty list is another thing than none. */
static void put_command(json_t *file, const char *name, const char *flag)
{
    if (json_object_get(file, flag) && !json_object_get(file, name))
        json_object_set_new(file, name, json_array());
    json_object_del(file, flag);
}

json_t *container_json_write(const struct container_spec *spec, struct err *err)
{
    struct err why = {0};
    json_t *file = record_value(&container_spec_type, spec, &why);
    if (!file) {
        if (err)
            *err = why;
        return NULL;
    }
    json_t *options = json_incref(json_object_get(file, "options"));
    json_object_del(file, "options");
    for (size_t i = 0; i < ARRAY_SIZE(others); i++) {
        json_t *from = others[i].group ? json_object_get(options, others[i].group) : options;
        json_t *value = json_object_get(from, others[i].field);
        if (value && !others[i].word)
            json_object_set(file, others[i].file, value);
        else if (value && strcmp(json_string_value(value), others[i].word) == 0)
            json_object_set_new(file, others[i].file, json_true());
    }
    for (size_t i = 0; i < ARRAY_SIZE(others); i++)
        json_object_del(others[i].group ? json_object_get(options, others[i].group) : options,
                        others[i].field);
    put_log(file, options);
    put_io(file, options);
    json_object_update(file, options);
    json_decref(options);
    for (size_t i = 0; i < ARRAY_SIZE(pairs); i++)
        join_pairs(file, pairs[i]);
    put_command(file, "entrypoint", "entrypoint_set");
    put_command(file, "command", "command_set");
    return file;
}

/* --- from JSON -------------------------------------------------------------------------------- */

/* A list of "K=V" as pairs; what is none stays, and is refused with its name. */
static json_t *split_pairs(json_t *list)
{
    json_t *split = json_array(), *item;
    size_t i;
    json_array_foreach (list, i, item) {
        const char *text = str_or_empty(json_string_value(item));
        const char *equals = strchr(text, '=');
        json_array_append_new(split, equals
                                         ? json_pack("{s:s%, s:s}", "key", text,
                                                     (size_t)(equals - text), "value", equals + 1)
                                         : json_incref(item));
    }
    return split;
}

static json_t *get_log(const json_t *file)
{
    json_t *options = json_array();
    for (size_t i = 0; i < ARRAY_SIZE(log_options); i++) {
        json_int_t number = json_integer_value(json_object_get(file, log_options[i][0]));
        cleanup_free char *text = str_printf("%lld", (long long)number);
        if (number != 0)
            json_array_append_new(options,
                                  json_pack("{s:s, s:s}", "key", log_options[i][1], "value", text));
    }
    return json_pack("{s:o}", "options", options);
}

/* One of an unknown kind becomes what no list may have. */
static json_t *get_io(const json_t *file)
{
    json_t *blkio = json_object(), *limit;
    size_t i;
    json_array_foreach (json_object_get(file, "io"), i, limit) {
        const char *kind = str_or_empty(json_string_value(json_object_get(limit, "kind")));
        const char *name = NULL;
        for (size_t k = 0; k < ARRAY_SIZE(io_kinds); k++)
            if (strcmp(kind, io_kinds[k][0]) == 0)
                name = io_kinds[k][1];
        json_t *item = name ? json_incref(limit) : json_null();
        name = name ? name : io_kinds[0][1];
        if (!json_object_get(blkio, name))
            json_object_set_new(blkio, name, json_array());
        json_array_append_new(json_object_get(blkio, name), item);
    }
    return blkio;
}

int container_json_read(const json_t *json, struct container_spec *ret_spec, struct err *err)
{
    json_t *file = json_copy((json_t *)(uintptr_t)json), *options = json_copy(file);
    for (size_t i = 0; i < ARRAY_SIZE(pairs); i++) {
        json_t *list = json_object_get(file, pairs[i]);
        if (json_is_array(list)) {
            json_object_set_new(options, pairs[i], split_pairs(list));
            json_object_set(file, pairs[i], json_object_get(options, pairs[i]));
        }
    }
    json_object_set_new(options, "logging", get_log(file));
    json_object_set_new(options, "blkio", get_io(file));
    for (size_t i = 0; i < ARRAY_SIZE(others); i++)
        if (!others[i].group)
            json_object_del(options, others[i].field);
    for (size_t i = 0; i < ARRAY_SIZE(others); i++) {
        json_t *to = others[i].group ? json_object_get(options, others[i].group) : options;
        json_t *value = json_object_get(file, others[i].file);
        if (others[i].word && json_is_true(value))
            json_object_set_new(to, others[i].field, json_string(others[i].word));
        else if (value && !(others[i].word && json_is_false(value)))
            json_object_set(to, others[i].field, value);
    }
    json_object_set_new(file, "entrypoint_set",
                        json_boolean(json_object_get(file, "entrypoint") != NULL));
    json_object_set_new(file, "command_set",
                        json_boolean(json_object_get(file, "command") != NULL));
    json_object_set_new(file, "options", options);
    int rv = record_from_json_value(&container_spec_type, file, ret_spec, err);
    json_decref(file);
    return rv;
}
