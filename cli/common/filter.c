/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/common/filter.h"

#include "base/base.h"
#include "base/record/pair.h"

enum {
    KEY_MAX = 40,
    NAMES_MAX = 64,
};

struct filter {
    char key[KEY_MAX + 1];
    const char *value;
    bool inverse;
    bool label;
    const struct field *field;
};

/* What Docker calls a field that is there by another name. */
static const char *const also[][2] = {
    {"status", "state"},
    {"ancestor", "image"},
    {"reference", "name"},
    {"desired-state", "desired"},
};

static const struct field *field_named(const struct record_type *type, const char *name)
{
    for (size_t i = 0; i < type->fields_n; i++) {
        const struct field *f = &type->fields[i];
        bool text = f->kind != FIELD_KIND_RECORD && f->kind != FIELD_KIND_LIST &&
                    f->kind != FIELD_KIND_BYTES;
        if (text && !f->secret && strcmp(f->name, name) == 0)
            return f;
    }
    return NULL;
}

static const struct field *find_field(const struct record_type *type, const char *key)
{
    const struct field *found = field_named(type, key);
    for (size_t i = 0; i < ARRAY_SIZE(also) && !found; i++)
        if (strcmp(also[i][0], key) == 0)
            found = field_named(type, also[i][1]);
    return found;
}

/* Labels of @record, or of what it was asked to be ("spec"). */
static const struct field *find_labels(const struct record_type *type, const char **record)
{
    for (size_t i = 0; i < type->fields_n; i++) {
        const struct field *f = &type->fields[i];
        if (strcmp(f->name, "labels") == 0)
            return f;
        if (f->kind != FIELD_KIND_RECORD || strcmp(f->name, "spec") != 0)
            continue;
        if (record)
            *record += f->offset;
        return find_labels(f->type, record);
    }
    return NULL;
}

static int refuse(const struct record_type *type, const char *key, struct err *err)
{
    cleanup_buf struct buf known = BUF_INIT;
    for (size_t i = 0; i < type->fields_n; i++)
        if (field_named(type, type->fields[i].name))
            buf_printf(&known, "%s%s", known.len ? ", " : "", type->fields[i].name);
    return err_set(err, ERR_INVALID, "--filter: unknown field '%s'; valid fields: %s%s", key,
                   find_labels(type, NULL) ? "label, " : "", known.data);
}

static int read_filter(const char *text, const struct record_type *type, struct filter *ret,
                       struct err *err)
{
    size_t len = strcspn(text, "=");
    *ret = (struct filter){.inverse = len > 0 && text[len] && text[len - 1] == '!'};
    if (!text[len] || len - ret->inverse == 0 || len > KEY_MAX)
        return err_set(err, ERR_INVALID,
                       "invalid --filter '%.60s': expected KEY=VALUE, such as state=running", text);
    snprintf(ret->key, sizeof(ret->key), "%.*s", (int)(len - ret->inverse), text);
    ret->value = text + len + 1;
    ret->label = strcmp(ret->key, "label") == 0;
    ret->field = ret->label ? find_labels(type, NULL) : find_field(type, ret->key);
    return ret->field ? 0 : refuse(type, ret->key, err);
}

/* --- one record --------------------------------------------------------------------------------
 */

/* "KEY" or "KEY=VALUE". */
static bool label_is(const char *label, const char *value, const char *wanted)
{
    const char *equals = strchr(wanted, '=');
    size_t len = equals ? (size_t)(equals - wanted) : strlen(wanted);
    return strlen(label) == len && strncmp(label, wanted, len) == 0 &&
           (!equals || strcmp(str_or_empty(value), equals + 1) == 0);
}

static bool has_label(const struct record_type *type, const char *record, const char *wanted)
{
    const struct field *f = find_labels(type, &record);
    const void *items = *(void *const *)(record + f->offset);
    size_t n = *(const size_t *)(record + f->count_offset);
    for (size_t i = 0; i < n; i++) {
        if (f->kind == FIELD_KIND_LIST) {
            const struct pair *pair = (const struct pair *)items + i;
            if (label_is(str_or_empty(pair->key), pair->value, wanted))
                return true;
            continue;
        }
        cleanup_free char *text = str_copy(str_or_empty(((char *const *)items)[i]));
        char *value = strchr(text, '=');
        if (value)
            *value++ = '\0';
        if (label_is(text, value, wanted))
            return true;
    }
    return false;
}

static bool text_is(const struct filter *f, const char *text)
{
    return strcmp(f->field->name, "name") == 0 ? strstr(text, f->value) != NULL
                                               : strcmp(text, f->value) == 0;
}

static bool strings_have(const struct filter *f, const char *record)
{
    char *const *items = *(char **const *)(record + f->field->offset);
    size_t n = *(const size_t *)(record + f->field->count_offset);
    for (size_t i = 0; i < n; i++)
        if (text_is(f, str_or_empty(items[i])))
            return true;
    return false;
}

static bool lets_through(const struct filter *f, const struct record_type *type, const char *record)
{
    const void *value = record + f->field->offset;
    char number[24];
    if (f->label)
        return has_label(type, record, f->value);
    switch (f->field->kind) {
    case FIELD_KIND_STRING:
        return text_is(f, str_or_empty(*(char *const *)value));
    case FIELD_KIND_INT:
        snprintf(number, sizeof(number), "%" PRId64, *(const int64_t *)value);
        return strcmp(number, f->value) == 0;
    case FIELD_KIND_BOOL:
        return strcmp(*(const bool *)value ? "true" : "false", f->value) == 0;
    case FIELD_KIND_ENUM:
        return strcmp(f->field->names[*(const int *)value], f->value) == 0;
    case FIELD_KIND_STRINGS:
        return strings_have(f, record);
    case FIELD_KIND_BYTES:
    case FIELD_KIND_RECORD:
    case FIELD_KIND_LIST:
        break;
    }
    return false;
}

/* Do those of one key, the @first of which is at hand, let it through? */
static bool key_lets_through(const struct filter *filters, size_t n, size_t first,
                             const struct record_type *type, const char *record)
{
    const struct filter *f = &filters[first];
    if (f->inverse || f->label)
        return lets_through(f, type, record) != f->inverse;
    for (size_t i = 0; i < n; i++)
        if (!filters[i].inverse && !filters[i].label && filters[i].field == f->field &&
            lets_through(&filters[i], type, record))
            return true;
    return false;
}

int filter_records(const struct arg_texts *filters, const struct record_type *type, void *records,
                   size_t *n, struct err *err)
{
    cleanup_free struct filter *list = mem_alloc(filters->n, sizeof(*list));
    for (size_t i = 0; i < filters->n; i++)
        if (read_filter(filters->items[i], type, &list[i], err) < 0)
            return err->code;
    size_t kept = 0;
    char *all = records;
    for (size_t i = 0; filters->n > 0 && i < *n; i++) {
        char *record = all + i * type->size;
        bool in = true;
        for (size_t k = 0; in && k < filters->n; k++)
            in = key_lets_through(list, filters->n, k, type, record);
        if (!in)
            record_release(type, record);
        else if (kept++ < i)
            memcpy(all + (kept - 1) * type->size, record, type->size);
    }
    if (filters->n > 0)
        *n = kept;
    return 0;
}

void filter_take_labels(struct arg_texts *from, struct arg_texts *ret)
{
    size_t kept = 0;
    *ret = (struct arg_texts){.items = mem_alloc(from->n, sizeof(char *))};
    for (size_t i = 0; i < from->n; i++)
        if (str_starts(from->items[i], "label=") || str_starts(from->items[i], "label!="))
            ret->items[ret->n++] = from->items[i];
        else
            from->items[kept++] = from->items[i];
    from->n = kept;
}
