/* SPDX-License-Identifier: Apache-2.0 */
#include "store/secret/secret_variable.h"

#include "base/base.h"

#include <jansson.h>

enum {
    NAME_BYTES_MAX = 255,
    FORMAT_BYTES_MAX = 4096,
    VARIABLE_BYTES_MAX = 128 << 10, /* MAX_ARG_STRLEN of Linux: NAME=VALUE and a 0 byte */
};

/* The OCI bundle is JSON, so its library decides what UTF-8 is. */
static bool is_text(const char *text, size_t len)
{
    json_auto_t *string = json_stringn(text, len);
    return string && !memchr(text, 0, len);
}

bool secret_variable_is_list(const struct content_ref *ref)
{
    return str_ends(ref->variable, "*");
}

int secret_variable_check(const struct content_ref *ref, struct err *err)
{
    const char *name = str_or_empty(ref->variable), *format = str_or_empty(ref->format);
    if (!*name || strlen(name) > NAME_BYTES_MAX || strchr(name, '=') ||
        !is_text(name, strlen(name)))
        return err_set(err, ERR_INVALID, "invalid variable name '%.64s'", name);
    if (strlen(format) > FORMAT_BYTES_MAX)
        return err_set(err, ERR_INVALID,
                       "the format of variable %.64s is too long (limit %d bytes)", name,
                       FORMAT_BYTES_MAX);
    if (*format && secret_variable_is_list(ref))
        return err_set(
            err, ERR_INVALID,
            "the variables %.64s cannot have a format: it applies only to a single variable", name);
    if (*format && !strstr(format, SECRET_PLACEHOLDER))
        return err_set(err, ERR_INVALID,
                       "the format of variable %.64s must contain " SECRET_PLACEHOLDER, name);
    return 0;
}

/* As in the env files of kubectl and docker, a value is the rest of its line, with any quotes. */
static bool put_line(const struct content_ref *ref, const char *line, size_t len, struct buf *out)
{
    static const char letters[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.-";
    while (len > 0 && (*line == ' ' || *line == '\t'))
        line++, len--;
    len -= len > 0 && line[len - 1] == '\r';
    if (len == 0 || *line == '#')
        return true;
    size_t name = 0;
    while (name < len && strchr(letters, line[name]))
        name++;
    if (name == 0 || name == len || line[name] != '=')
        return false;
    if (out->len > 0)
        buf_putc(out, '\0');
    buf_append(out, ref->variable, strlen(ref->variable) - 1);
    buf_append(out, line, len);
    return true;
}

static int render_list(const struct content_ref *ref, const char *text, size_t len, struct buf *out,
                       struct err *err)
{
    static const char mark[] = "\xef\xbb\xbf";
    const size_t skip =
        len >= strlen(mark) && memcmp(text, mark, strlen(mark)) == 0 ? strlen(mark) : 0;
    if (!is_text(text, len))
        return err_set(err, ERR_INVALID, "the secret for the variables %.64s is not UTF-8 text",
                       ref->variable);
    size_t number = 1;
    for (size_t at = skip; at < len && out->len < VARIABLE_BYTES_MAX; number++) {
        const char *end = memchr(text + at, '\n', len - at);
        const size_t n = end ? (size_t)(end - text) - at : len - at;
        if (!put_line(ref, text + at, n, out))
            return err_set(err, ERR_INVALID,
                           "line %zu of the secret for the variables %.64s is not NAME=VALUE",
                           number, ref->variable);
        at += n + 1;
    }
    if (out->len == 0 || out->len >= VARIABLE_BYTES_MAX)
        return err_set(err, ERR_INVALID,
                       "the secret for the variables %.64s must contain at least one line "
                       "NAME=VALUE, and be smaller than %d KiB",
                       ref->variable, VARIABLE_BYTES_MAX >> 10);
    return 0;
}

int secret_variable_render(const struct content_ref *ref, const void *secret, size_t len,
                           struct buf *out, struct err *err)
{
    const char *text = len > 0 ? secret : "";
    const char *rest = *str_or_empty(ref->format) ? ref->format : SECRET_PLACEHOLDER;
    if (secret_variable_is_list(ref))
        return render_list(ref, text, len, out, err);
    if (len > 0 && text[len - 1] == '\n')
        len -= len > 1 && text[len - 2] == '\r' ? 2 : 1;
    buf_printf(out, "%s=", ref->variable);
    for (const char *at; out->len < VARIABLE_BYTES_MAX && (at = strstr(rest, SECRET_PLACEHOLDER));
         rest = at + strlen(SECRET_PLACEHOLDER)) {
        buf_append(out, rest, (size_t)(at - rest));
        buf_append(out, text, len);
    }
    buf_puts(out, rest);
    if (out->len >= VARIABLE_BYTES_MAX)
        return err_set(err, ERR_INVALID,
                       "the secret is too long for variable %.64s (limit %d KiB); use it as a file",
                       ref->variable, VARIABLE_BYTES_MAX >> 10);
    if (!is_text(out->data, out->len))
        return err_set(err, ERR_INVALID,
                       "the secret for variable %.64s is not UTF-8 text; use it as a file",
                       ref->variable);
    return 0;
}
