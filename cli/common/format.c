/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/common/format.h"

#include "base/base.h"
#include "base/record/record.h"
#include "cli/common/args.h"
#include "cli/text/table.h"

enum {
    FIELDS_MAX = 64,
};

/* The field that the @len bytes at @path name, and the record that has it. NULL: there is none;
 * then *@ret_type is the type that lacks it. @record may be NULL. */
static const struct field *find(const struct record_type *type, const char *path, size_t len,
                                const char **record, const struct record_type **ret_type)
{
    for (;;) {
        const struct field *found = NULL;
        const char *dot = memchr(path, '.', len);
        size_t n = dot ? (size_t)(dot - path) : len;
        for (size_t i = 0; i < type->fields_n && !found; i++)
            if (strlen(type->fields[i].name) == n && memcmp(type->fields[i].name, path, n) == 0)
                found = &type->fields[i];
        *ret_type = type;
        if (!found || !dot)
            return found;
        if (found->kind != FIELD_KIND_RECORD)
            return NULL;
        if (*record)
            *record += found->offset;
        type = found->type;
        path += n + 1;
        len -= n + 1;
    }
}

static void put_strings(char *const *strings, size_t n, struct buf *out)
{
    for (size_t i = 0; i < n; i++) {
        buf_puts(out, i ? "," : "");
        text_clean(str_or_empty(strings[i]), out);
    }
}

static void put_value(const struct field *f, const char *record, struct buf *out)
{
    const void *value = record + f->offset;
    switch (f->kind) {
    case FIELD_KIND_STRING:
        text_clean(f->secret ? "***" : str_or_empty(*(char *const *)value), out);
        break;
    case FIELD_KIND_INT:
        buf_printf(out, "%" PRId64, *(const int64_t *)value);
        break;
    case FIELD_KIND_BOOL:
        buf_puts(out, *(const bool *)value ? "true" : "false");
        break;
    case FIELD_KIND_ENUM:
        buf_puts(out, f->names[*(const int *)value]);
        break;
    case FIELD_KIND_BYTES:
        buf_printf(out, "%zu bytes", ((const struct bytes *)value)->len);
        break;
    case FIELD_KIND_RECORD:
        record_json(f->type, value, -1, out);
        break;
    case FIELD_KIND_LIST:
        record_json_list(f->type, *(void *const *)value,
                         *(const size_t *)(record + f->count_offset), -1, out);
        break;
    case FIELD_KIND_STRINGS:
        put_strings(*(char **const *)value, *(const size_t *)(record + f->count_offset), out);
        break;
    }
}

static int refuse(const struct record_type *type, const char *path, size_t len, struct err *err)
{
    const char *names[FIELDS_MAX + 1] = {0};
    cleanup_free char *given = str_printf("%.*s", (int)len, path);
    const char *last = strrchr(given, '.');
    if (*path == '{')
        return err_set(err, ERR_INVALID, "--format: write fields as {name}, not {{.Name}}");
    for (size_t i = 0; i < type->fields_n && i < FIELDS_MAX; i++)
        names[i] = type->fields[i].name;
    const char *nearest = args_nearest(last ? last + 1 : given, names);
    if (nearest)
        return err_set(err, ERR_INVALID, "--format: unknown field '%.60s' (did you mean '%s'?)",
                       given, nearest);
    return err_set(err, ERR_INVALID,
                   "--format: unknown field '%.60s' (use --json to see all fields)", given);
}

int format_check(const char *format, const struct record_type *type, struct err *err)
{
    for (const char *p = strchr(format, '{'); p; p = strchr(p, '{')) {
        const struct record_type *lacking;
        const char *record = NULL;
        size_t len = strcspn(++p, "}");
        if (!p[len])
            return err_set(err, ERR_INVALID, "--format: missing closing '}'");
        if (!find(type, p, len, &record, &lacking))
            return refuse(lacking, p, len, err);
        p += len;
    }
    return 0;
}

void format_record(const char *format, const struct record_type *type, const void *record,
                   struct buf *out)
{
    for (const char *p = format; *p; p++) {
        const struct record_type *ignored;
        const char *at = record;
        if (*p == '\\' && (p[1] == 't' || p[1] == 'n')) {
            buf_putc(out, *++p == 't' ? '\t' : '\n');
        } else if (*p == '{') {
            size_t len = strcspn(++p, "}");
            const struct field *f = find(type, p, len, &at, &ignored);
            check(f != NULL);
            put_value(f, at, out);
            p += len;
        } else {
            buf_putc(out, *p);
        }
    }
    buf_putc(out, '\n');
}
