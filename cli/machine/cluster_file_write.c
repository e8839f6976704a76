/* SPDX-License-Identifier: Apache-2.0 */
/* Writes a cluster's definition as cluster.yaml. */
#include "cli/machine/cluster_file.h"

#include "base/base.h"

#include <ctype.h>

static const void *field_at(const void *record, size_t offset)
{
    return (const char *)record + offset;
}

/* A JSON string is a YAML string too. */
static void write_text(const char *text, struct buf *out)
{
    text = str_or_empty(text);
    bool plain =
        isalnum((unsigned char)*text) && !str_ends(text, ":") && strcasecmp(text, "null") != 0;
    for (const char *c = text; *c; c++)
        plain &= isalnum((unsigned char)*c) || strchr("@./:_-", *c);
    if (plain)
        buf_puts(out, text);
    else
        buf_put_json(out, text);
}

static void write_key(const char *key, int depth, struct buf *out)
{
    buf_printf(out, "%s%*s", out->len ? "\n" : "", 2 * depth, "");
    write_text(key, out);
    buf_putc(out, ':');
}

static void write_record(const struct record_type *type, const void *record, size_t first,
                         int depth, struct buf *out);

static void write_list(const struct field *f, const void *items, size_t n, int depth,
                       struct buf *out)
{
    for (size_t i = 0; i < n; i++) {
        if (f->kind == FIELD_KIND_STRINGS) {
            buf_printf(out, "\n%*s- ", 2 * depth, "");
            write_text(((char *const *)items)[i], out);
            continue;
        }
        const void *item = field_at(items, i * f->type->size);
        write_key(*(char *const *)item, depth, out);
        if (f->type == &pair_type) {
            buf_putc(out, ' ');
            write_text(((const struct pair *)item)->value, out);
        } else {
            write_record(f->type, item, 1, depth + 1, out);
        }
    }
}

static void write_record(const struct record_type *type, const void *record, size_t first,
                         int depth, struct buf *out)
{
    for (const struct field *f = type->fields + first; f < type->fields + type->fields_n; f++) {
        const void *value = field_at(record, f->offset);
        if (record_field_is_empty(f, record))
            continue;
        write_key(f->name, depth, out);
        if (f->kind == FIELD_KIND_RECORD) {
            write_record(f->type, value, 0, depth + 1, out);
        } else if (f->kind == FIELD_KIND_LIST || f->kind == FIELD_KIND_STRINGS) {
            write_list(f, *(void *const *)value, *(const size_t *)field_at(record, f->count_offset),
                       depth + 1, out);
        } else if (f->kind == FIELD_KIND_INT) {
            buf_printf(out, " %" PRId64, *(const int64_t *)value);
        } else {
            buf_putc(out, ' ');
            write_text(f->kind == FIELD_KIND_BOOL ? "true" : *(char *const *)value, out);
        }
    }
}

void cluster_file_write(const struct definition *d, struct buf *out)
{
    write_record(&definition_type, d, 0, 0, out);
    buf_putc(out, '\n');
}
