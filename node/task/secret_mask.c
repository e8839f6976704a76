/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/secret_mask.h"

#include "base/base.h"
#include "base/list.h"
#include "cluster/pki/seal.h"
#include "node/security/trust/contents.h"
#include "runtime/container/container.h"
#include "runtime/container/container_variables.h"
#include "runtime/container/inspect/processes.h"
#include "store/secret/secret_variable.h"

#include <ctype.h>

enum {
    MASKED_BYTES_MIN = 4, /* shorter values occur in any text */
};

struct secret_mask {
    bool hides_all;
    struct buf bytes;    /* the folded values, each with a 0 byte at its end */
    const char **values; /* point into @bytes; sorted */
    size_t values_n;
};

/* URLs have "+" for a space, and a list of processes has "?" for a control character. */
static char fold(char c)
{
    return (char)((unsigned char)c < ' ' || c == 0x7f || c == '+' || c == '?' ? ' ' : c);
}

/* Read one character of @text, in which @escape begins an escape, and return its length. */
static size_t decode(const char *text, char escape, char *ret)
{
    *ret = *text;
    if (*text == escape && escape == '\\' && text[1]) {
        *ret = text[1];
        return 2;
    }
    if (*text != escape || !isxdigit((unsigned char)text[1]) || !isxdigit((unsigned char)text[2]))
        return 1;
    *ret = (char)strtol((char[]){text[1], text[2], '\0'}, NULL, 16);
    return 3;
}

/* --- the values ------------------------------------------------------------------------------- */

/* A shell or a parser may have removed the blanks and the quotes around it. */
static void add_value(struct secret_mask *mask, const char *value, size_t len)
{
    while (len > 0 && isblank((unsigned char)*value))
        value++, len--;
    while (len > 0 && isblank((unsigned char)value[len - 1]))
        len--;
    if (len < MASKED_BYTES_MIN)
        return;
    for (size_t i = 0; i < len; i++)
        buf_putc(&mask->bytes, fold(value[i]));
    buf_putc(&mask->bytes, '\0');
    if ((*value == '"' || *value == '\'') && value[len - 1] == *value &&
        !memchr(value + 1, *value, len - 2))
        add_value(mask, value + 1, len - 2);
}

/* Programs also quote the value of "NAME=VALUE" alone, or only the password of a URL. */
static void add_parts(struct secret_mask *mask, const char *line, size_t len)
{
    const char *end = line + len, *equals = line, *scheme = memmem(line, len, "://", 3);
    while (equals < end && (isalnum((unsigned char)*equals) || *equals == '_' || *equals == ' '))
        equals++;
    if (equals < end && *equals == '=')
        add_value(mask, equals + 1, (size_t)(end - equals - 1));
    const char *at = scheme ? memrchr(scheme, '@', (size_t)(end - scheme)) : NULL;
    const char *colon = at ? memchr(scheme + 1, ':', (size_t)(at - scheme - 1)) : NULL;
    if (!colon)
        return;
    cleanup_secret struct buf password = BUF_INIT, decoded = BUF_INIT;
    buf_append(&password, colon + 1, (size_t)(at - colon - 1));
    for (size_t i = 0; i < password.len;) {
        char c;
        i += decode(password.data + i, '%', &c);
        buf_putc(&decoded, c);
    }
    add_value(mask, password.data, password.len);
    add_value(mask, decoded.data, decoded.len);
}

static void add_lines(struct secret_mask *mask, const char *text, size_t len)
{
    for (size_t start = 0, end; start < len; start = end + 1) {
        for (end = start; end < len && text[end] && text[end] != '\r' && text[end] != '\n';)
            end++;
        add_value(mask, text + start, end - start);
        add_parts(mask, text + start, end - start);
    }
}

/* @variables is as secret_variable_render() makes it. */
static void add_variables(struct secret_mask *mask, const struct buf *variables)
{
    for (size_t at = 0; at < variables->len; at += strlen(variables->data + at) + 1) {
        const char *value = strchr(variables->data + at, '=') + 1;
        add_lines(mask, value, strlen(value));
    }
}

/* Whatever a secret was expanded into contains it, so that needs no value of its own, unless the
 * secret alone is too short to be masked. */
static void add_secret(struct secret_mask *mask, struct daemon *d, const struct content_ref *ref)
{
    struct content_ref plain = {.source = ref->source};
    cleanup_secret struct buf variables = BUF_INIT;
    struct content_files files;
    struct err err;
    const size_t before = mask->bytes.len;
    const bool is_variable = content_ref_is_variable(ref);
    if (contents_of(d, &(struct spec){.secrets = &plain, .secrets_n = 1}, &files, &err) < 0)
        mask->hides_all = true;
    const struct buf *secret = &files.files[0].data;
    if (!is_variable || !secret_variable_is_list(ref))
        add_lines(mask, secret->data, secret->len);
    if (is_variable && mask->bytes.len == before && secret->len > 0) {
        if (secret_variable_render(ref, secret->data, secret->len, &variables, &err) == 0)
            add_variables(mask, &variables);
        else
            mask->hides_all = true;
    }
    content_files_release(&files);
}

static int compare_values(const void *a, const void *b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

static struct secret_mask *sorted(struct secret_mask *mask)
{
    for (size_t at = 0; at < mask->bytes.len; at += strlen(mask->bytes.data + at) + 1)
        LIST_ADD(mask->values) = mask->bytes.data + at;
    if (mask->values_n > 0)
        qsort(mask->values, mask->values_n, sizeof(*mask->values), compare_values);
    return mask;
}

struct secret_mask *secret_mask_new(struct daemon *d, const struct spec *spec)
{
    struct secret_mask *mask = mem_alloc(1, sizeof(*mask));
    mask->hides_all = !spec;
    for (size_t i = 0; spec && i < spec->secrets_n; i++)
        add_secret(mask, d, &spec->secrets[i]);
    return sorted(mask);
}

struct secret_mask *secret_mask_of(const char *value, size_t len)
{
    struct secret_mask *mask = mem_alloc(1, sizeof(*mask));
    add_lines(mask, value, len);
    return sorted(mask);
}

void secret_mask_free(struct secret_mask *mask)
{
    if (!mask)
        return;
    seal_wipe(&mask->bytes);
    free(mask->values);
    free(mask);
}

/* --- the search ------------------------------------------------------------------------------- */

/* Of the values from @low to before @high, the first whose byte @at is at least @c. */
static size_t first_from(const struct secret_mask *mask, size_t low, size_t high, size_t at, int c)
{
    while (low < high) {
        const size_t middle = low + (high - low) / 2;
        if ((unsigned char)mask->values[middle][at] < c)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

/* The length of the longest value that @text begins with. Its cost hardly depends on the number of
 * values, which a tenant chooses. */
static size_t match(const struct secret_mask *mask, const char *text, bool is_cut)
{
    size_t low = 0, high = mask->values_n, longest = 0, n = 0;
    for (; text[n]; n++) {
        low = first_from(mask, low, high, n, (unsigned char)text[n]);
        high = first_from(mask, low, high, n, (unsigned char)text[n] + 1);
        if (low == high)
            return longest;
        if (mask->values[low][n + 1] == '\0')
            longest = n + 1;
    }
    return is_cut ? n : longest;
}

/* It searches @original, because one secret may overlap another that is already masked. */
static void mask_decoded(const struct secret_mask *mask, const struct buf *original, char escape,
                         bool is_cut, char *text)
{
    cleanup_secret struct buf decoded = BUF_INIT;
    cleanup_free size_t *starts = mem_alloc(original->len + 1, sizeof(*starts));
    for (size_t at = 0; at < original->len;) {
        char c;
        starts[decoded.len] = at;
        const size_t len = decode(original->data + at, escape, &c);
        if (is_cut && c == escape && len == 1 && original->len - at <= 2)
            break; /* the cut is within an escape */
        buf_putc(&decoded, fold(c));
        at += len;
    }
    starts[decoded.len] = original->len;
    for (size_t i = 0; i < decoded.len; i++)
        memset(text + starts[i], '*',
               starts[i + match(mask, decoded.data + i, is_cut)] - starts[i]);
}

void secret_mask_text(const struct secret_mask *mask, char *text, bool is_cut)
{
    cleanup_secret struct buf original = BUF_INIT;
    if (mask->hides_all)
        *text = '\0';
    if (mask->values_n == 0 || !*text)
        return;
    buf_puts(&original, text);
    mask_decoded(mask, &original, '\0', is_cut, text);
    for (const char *escape = "%\\"; *escape; escape++)
        if (strchr(original.data, *escape))
            mask_decoded(mask, &original, *escape, is_cut, text);
}

/* Most messages are the daemon's own, and an error without any would explain nothing. */
void secret_mask_error(const struct secret_mask *mask, struct err *err)
{
    struct secret_mask known = *mask;
    known.hides_all = false;
    /* One that was shortened may have lost its end before, and need not fill the buffer. */
    secret_mask_text(&known, err->msg,
                     strlen(err->msg) + 1 >= sizeof(err->msg) || strstr(err->msg, " ... "));
}

/* --- commands and processes ------------------------------------------------------------------- */

int secret_mask_exec(const struct secret_mask *mask, struct runtime *rt, const char *id,
                     const char *const *argv, bool as_user, int64_t timeout_ms, struct buf *output,
                     int *ret_exit_code, struct err *err)
{
    check(output->len == 0);
    const int rv =
        as_user ? container_exec_as_user(rt, id, argv, timeout_ms, output, ret_exit_code, err)
                : container_exec(rt, id, argv, timeout_ms, output, ret_exit_code, err);
    if (output->len == 0)
        return rv;
    const bool is_cut = rv < 0 || output->len >= CONTAINER_EXEC_OUTPUT_MAX;
    for (size_t i = 0; i < output->len; i++)
        output->data[i] = (char)(output->data[i] ?: '?');
    secret_mask_text(mask, output->data, is_cut);
    output->len = strlen(output->data);
    return rv;
}

int secret_mask_processes(const struct secret_mask *mask, struct runtime *rt, const char *id,
                          struct container_process **ret, size_t *ret_n, struct err *err)
{
    if (container_processes(rt, id, ret, ret_n, err) < 0)
        return err->code;
    for (size_t i = 0; i < *ret_n; i++) {
        char *command = (*ret)[i].command;
        secret_mask_text(mask, command, strlen(command) >= PROCESS_COMMAND_MAX);
    }
    container_variables_hide_arguments(rt, id, *ret, *ret_n);
    return 0;
}

/* --- streams ---------------------------------------------------------------------------------- */

bool secret_line_take(struct secret_line *line, const unsigned char **piece, size_t *len)
{
    while (*len > 0) {
        const unsigned char c = *(*piece)++;
        const bool is_empty = line->is_complete || line->len == 0;
        --*len;
        if (is_empty && c <= ' ')
            continue;
        if (c == '\n' || c == '\r') {
            line->is_complete = true;
            return true;
        }
        if (is_empty) {
            line->len = 0;
            line->is_cut = line->is_complete = false;
        }
        if (line->len < SECRET_LINE_MAX)
            line->text[line->len++] = (char)(c ?: '?');
        else
            line->is_cut = true;
        line->text[line->len] = '\0';
    }
    return false;
}

char *secret_mask_line(const struct secret_mask *mask, const struct secret_line *line)
{
    char *text = str_copy(line->text);
    secret_mask_text(mask, text, line->is_cut);
    for (char *c = text; *c; c++)
        if (*c < ' ' || *c > '~')
            *c = *c == '\t' ? ' ' : '?';
    return text;
}
