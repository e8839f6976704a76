/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The YAML, JSON and binary formats of sops. The metadata is under the top-level key "sops". The
 * tree is written out again while it is decrypted, with all strings in double quotes.
 */
#include "cli/compose/sops/sops_internal.h"

#include "base/base.h"
#include "cli/compose/yaml/yaml.h"

#include <math.h>

enum {
    PLAIN_MAX = 4 << 20, /* bytes, with aliases expanded */
    PATH_MAX_BYTES = 4096,
    FLOAT_EXPONENT_MAX = 324, /* of a double, in either direction */
};

/* --- the metadata ----------------------------------------------------------------------------- */

static char *text_at(const struct yaml *map, const char *key)
{
    const struct yaml *node = map ? yaml_get(map, key) : NULL;
    return node && node->kind == YAML_SCALAR ? node->text : NULL;
}

static void read_metadata(struct sops_reader *r, const struct yaml *root)
{
    const struct yaml *sops = root ? yaml_get(root, "sops") : NULL;
    if (!sops)
        return;
    const struct yaml *age = yaml_get(sops, "age"), *groups = yaml_get(sops, "key_groups");
    r->mac = text_at(sops, "mac");
    r->modified = text_at(sops, "lastmodified");
    r->mac_only_encrypted = str_equal(text_at(sops, "mac_only_encrypted"), "true");
    r->has_key_groups = groups && groups->n > 0;
    for (size_t i = 0; age && age->kind == YAML_LIST && i < age->n; i++) {
        const struct pair key = {text_at(age->items[i], "recipient"),
                                 text_at(age->items[i], "enc")};
        if (key.key && key.value)
            LIST_ADD(r->keys) = key;
    }
}

/* --- values ----------------------------------------------------------------------------------- */

/* Unquoted values, as a file spells them and as sops hashes and encrypts them. */
static const char *const spellings[][2] = {
    {"true", "True"}, {"false", "False"}, {".inf", "+Inf"}, {"-.inf", "-Inf"}, {".nan", "NaN"}};

/* Append the number @text without its exponent. The digits are moved and not computed, because Go
 * pads the shortest ones with zeros, where printf() gives the double's exact value. Returns false
 * if @text is something else. */
static bool put_without_exponent(const char *text, struct buf *out)
{
    cleanup_buf struct buf digits = BUF_INIT;
    const char *whole = text + (*text == '-'), *point = whole + strspn(whole, "0123456789");
    const char *fraction = point + (*point == '.'), *e = fraction + strspn(fraction, "0123456789");
    char *end;
    if (point == whole || (*e != 'e' && *e != 'E') || !isfinite(strtod(text, &end)) || *end)
        return false;
    const long exponent = strtol(e + 1, NULL, 10);
    if (exponent < -FLOAT_EXPONENT_MAX || exponent > FLOAT_EXPONENT_MAX)
        return false;
    buf_append(&digits, whole, (size_t)(point - whole));
    buf_append(&digits, fraction, (size_t)(e - fraction));
    while (digits.len > 1 && digits.data[digits.len - 1] == '0')
        digits.len--;
    const long before = point - whole + exponent, n = (long)digits.len;
    buf_append(out, text, (size_t)(whole - text));
    for (long i = before > 0 ? 0 : before - 1; i < n || i < before; i++) {
        buf_puts(out, i == before ? "." : "");
        buf_append(out, i >= 0 && i < n ? digits.data + i : "0", 1);
    }
    return true;
}

/* Append what sops hashes for an unquoted value that it left unencrypted. */
static void put_hashed_form(const char *text, struct buf *out)
{
    for (size_t i = 0; i < ARRAY_SIZE(spellings); i++)
        if (str_equal(text, spellings[i][0]))
            text = spellings[i][1];
    if (!put_without_exponent(text, out))
        buf_puts(out, text);
}

/* Spell the decrypted boolean or number in @value as a file does. */
static void respell(struct buf *value)
{
    for (size_t i = 0; i < ARRAY_SIZE(spellings); i++)
        if (str_equal(value->data, spellings[i][1])) {
            buf_reset(value);
            buf_puts(value, spellings[i][0]);
        }
}

/* Append the plain text of the scalar @node to @out; *@ret_quoted says whether it is a string. */
static int read_scalar(struct sops_reader *r, const struct yaml *node, const char *path,
                       struct buf *out, bool *ret_quoted, struct err *err)
{
    const char *text = node->text;
    if (!sops_value_is_encrypted(text) && node->plain) {
        cleanup_buf struct buf hashed = BUF_INIT, unused = BUF_INIT;
        put_hashed_form(text, &hashed);
        *ret_quoted = false;
        buf_puts(out, text);
        return sops_value(r, path, hashed.data, &unused, err);
    }
    if (sops_value(r, path, text, out, err) < 0)
        return err->code;
    *ret_quoted = !sops_value_has_type(text, "bool") && !sops_value_has_type(text, "int") &&
                  !sops_value_has_type(text, "float") &&
                  !(sops_value_has_type(text, "time") && r->file.format == SOPS_YAML);
    if (!*ret_quoted)
        respell(out);
    return 0;
}

/* --- the tree --------------------------------------------------------------------------------- */

/* sops writes a comment in a list as one more item. */
static bool is_left_out(const struct yaml *parent, size_t i, int depth)
{
    if (parent->kind == YAML_MAP)
        return depth == 0 && str_equal(parent->pairs[i].key->text, "sops");
    const struct yaml *item = parent->items[i];
    return item->kind == YAML_SCALAR && sops_value_has_type(item->text, "comment");
}

static void put_line_break(struct sops_reader *r, int depth)
{
    if (r->file.plain.len > 0)
        buf_printf(&r->file.plain, "\n%*s", 2 * depth, "");
}

/* What comes before the value at index @i of @parent. */
static void put_label(struct sops_reader *r, const struct yaml *parent, size_t i)
{
    const struct yaml *key = parent->kind == YAML_MAP ? parent->pairs[i].key : NULL;
    struct buf *out = &r->file.plain;
    if (key && key->plain && r->file.format == SOPS_YAML)
        buf_puts(out, key->text);
    else if (key)
        buf_put_json(out, key->text);
    buf_puts(out, key ? ": " : r->file.format == SOPS_YAML ? "- " : "");
}

static int put_value(struct sops_reader *r, const struct yaml *node, const char *path, int depth,
                     struct err *err);

static int put_children(struct sops_reader *r, const struct yaml *node, const char *path, int depth,
                        struct err *err)
{
    const bool json = r->file.format != SOPS_YAML, map = node->kind == YAML_MAP;
    struct buf *out = &r->file.plain;
    size_t written = 0;
    buf_puts(out, !json ? "" : map ? "{" : "[");
    for (size_t i = 0; i < node->n; i++) {
        if (is_left_out(node, i, depth))
            continue;
        cleanup_free char *below =
            map ? str_printf("%s%s:", path, node->pairs[i].key->text) : str_copy(path);
        if (out->len > PLAIN_MAX || strlen(below) > PATH_MAX_BYTES)
            return err_set(err, ERR_TOOBIG, "the file is too large after decryption");
        if (!json && out->len > 0 && out->data[out->len - 1] == ' ')
            out->len--;
        buf_puts(out, json && written > 0 ? "," : "");
        put_line_break(r, depth + json);
        put_label(r, node, i);
        if (put_value(r, map ? node->pairs[i].value : node->items[i], below, depth + 1, err) < 0)
            return err->code;
        written++;
    }
    if (json && written > 0)
        put_line_break(r, depth);
    if (json)
        buf_puts(out, map ? "}" : "]");
    else if (written == 0)
        buf_puts(out, map ? "{}" : "[]");
    return 0;
}

static int put_value(struct sops_reader *r, const struct yaml *node, const char *path, int depth,
                     struct err *err)
{
    cleanup_wipe struct buf value = BUF_INIT;
    const bool is_scalar = node->kind == YAML_SCALAR;
    const bool is_nested = node->kind == YAML_MAP || node->kind == YAML_LIST;
    bool quoted = false;
    if (is_nested && put_children(r, node, path, depth, err) < 0)
        return err->code;
    if (is_scalar && read_scalar(r, node, path, &value, &quoted, err) < 0)
        return err->code;
    if (quoted)
        buf_put_json(&r->file.plain, str_or_empty(value.data));
    else if (!is_nested)
        buf_puts(&r->file.plain, is_scalar ? str_or_empty(value.data) : "null");
    if (depth == 1 && *path) {
        cleanup_free char *name = str_printf("%.*s", (int)strlen(path) - 1, path);
        sops_add_entry(r, name, is_nested ? NULL : str_or_empty(value.data),
                       is_scalar && sops_value_is_encrypted(node->text));
    }
    return 0;
}

static int read_documents(struct sops_reader *r, const struct yaml_document *document,
                          struct err *err)
{
    const char *data = text_at(document->root, "data");
    read_metadata(r, document->root);
    if (sops_begin(r, err) < 0)
        return err->code;
    r->file.ambiguous = r->file.format != SOPS_YAML && data && document->root->n == 2;
    if (r->file.format == SOPS_BINARY && r->file.ambiguous)
        return sops_value(r, "data:", data, &r->file.plain, err);
    if (r->file.format == SOPS_BINARY)
        r->file.format = SOPS_JSON;
    int rv = put_value(r, document->root, "", 0, err);
    for (size_t i = 0; document->later && i < document->later->n && rv == 0; i++) {
        buf_puts(&r->file.plain, "\n--- ");
        rv = put_value(r, document->later->items[i], "", 0, err);
    }
    buf_putc(&r->file.plain, '\n');
    return rv;
}

int sops_read_tree(struct sops_reader *r, const char *text, struct err *err)
{
    struct yaml_document document;
    struct yaml_error error;
    /* A merge key is part of the path that sops authenticates, so it must stay in the tree. */
    const struct yaml_rules rules = {.nodes_max = YAML_NODES_MAX, .no_merging = true};
    if (yaml_parse_by(&rules, text, strlen(text), &document, &error) < 0)
        return err_set(err, ERR_CORRUPT, "line %d: %.200s", error.line, error.msg);
    int rv = read_documents(r, &document, err);
    if (rv == 0)
        rv = sops_verify(r, err);
    yaml_release(&document);
    return rv;
}
