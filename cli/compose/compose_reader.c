/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/compose/compose_files.h"

#include "base/base.h"
#include "base/text/drawn_secret.h"
#include "cli/compose/compose_inputs.h"
#include "cli/compose/compose_tree.h"
#include "cli/compose/yaml/text_encoding.h"

#include <stdarg.h>

enum {
    NOTE_MAX = 600, /* bytes of one message */
    UNSET_MAX = 64,
    SIMILAR_WARNINGS_MAX = 40, /* that differ only in a name or a value */
};

/* --- messages ------------------------------------------------------------------------------ */

/* Past 20 warnings, repetitions are only counted, so that they hide no other kind. */
static bool has_room_for_warning(const struct compose_errors *errs, const char *message,
                                 const char *format)
{
    size_t similar = 0;
    for (size_t i = 0; i < errs->warnings_n && errs->warnings_n >= COMPOSE_ERRORS_MAX; i++) {
        const struct compose_note *kept = &errs->warnings[i];
        if (str_equal(kept->text + kept->message_at, message) ||
            (kept->format == format && ++similar == SIMILAR_WARNINGS_MAX))
            return false;
    }
    return errs->warnings_n < COMPOSE_WARNINGS_MAX;
}

/* Add @note with @text unless the same was said before; without @room it is only counted. */
static void note_add(struct compose_note *items, size_t *n, size_t *more, bool room,
                     struct compose_note note, struct buf *text)
{
    const int line = note.line, column = note.column;
    if (text->len > NOTE_MAX) {
        text->len = NOTE_MAX;
        while ((text->data[text->len] & 0xc0) == 0x80)
            text->len--; /* not in the middle of a character */
        text->data[text->len] = '\0';
        buf_puts(text, "…");
    }
    /* What a file says must not steer the terminal it is shown on. */
    for (size_t i = 0; i < text->len; i++) {
        unsigned char c = (unsigned char)text->data[i], after = (unsigned char)text->data[i + 1];
        if (c < 0x20 || c == 0x7f)
            text->data[i] = ' ';
        if (c == 0xc2 && after >= 0x80 && after < 0xa0) /* U+0080 to U+009F */
            text->data[i] = text->data[i + 1] = ' ';
    }
    for (size_t i = 0; i < *n; i++)
        if (strcmp(items[i].text, text->data) == 0)
            return;
    if (!room) {
        (*more)++;
        return;
    }
    size_t at = *n;
    while (at > 0 && (items[at - 1].line > line ||
                      (items[at - 1].line == line && items[at - 1].column > column)))
        at--;
    memmove(&items[at + 1], &items[at], (*n - at) * sizeof(*items));
    note.message_at = note.message_at < text->len ? note.message_at : text->len;
    note.text = buf_take(text);
    items[at] = note;
    (*n)++;
}

static void put_place(struct buf *b, const char *file, int line, int column)
{
    buf_puts(b, file);
    if (line > 0)
        buf_printf(b, ":%d:%d", line, column);
    buf_puts(b, ": ");
}

/* The file of @at; NULL: the first. */
static const struct compose_file *file_at(const struct yaml *at)
{
    return at ? at->source : NULL;
}

__attribute__((format(printf, 4, 0))) static void put_message(const struct reader *r,
                                                              const struct yaml *at, struct buf *b,
                                                              const char *fmt, va_list args)
{
    cleanup_buf struct buf message = BUF_INIT;
    buf_vprintf(r->tree ? &message : b, fmt, args);
    if (r->tree)
        r->tree->reword(at, str_or_empty(message.data), b);
}

__attribute__((format(printf, 3, 0))) static void add_error(struct reader *r, const struct yaml *at,
                                                            const char *fmt, va_list args)
{
    cleanup_buf struct buf b = BUF_INIT;
    int line = at ? at->line : 0, column = at ? at->column : 0;
    put_place(&b, file_at(at) ? file_at(at)->name : r->file, line, column);
    if (r->path_len > 0 && !r->tree)
        buf_printf(&b, "%s: ", r->path);
    put_message(r, at, &b, fmt, args);
    const char *odd = at && at->text ? text_encoding_lookalike(at->text) : NULL;
    if (odd)
        buf_printf(&b, "; the value contains %s", odd);
    note_add(r->errs->items, &r->errs->n, &r->errs->more, r->errs->n < COMPOSE_ERRORS_MAX,
             (struct compose_note){.line = line, .column = column, .format = fmt}, &b);
}

void compose_error(struct reader *r, const struct yaml *at, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    add_error(r, at, fmt, args);
    va_end(args);
}

void compose_limit_error(struct reader *r, const struct yaml *at, const char *fmt, ...)
{
    for (size_t i = 0; i < r->errs->n; i++)
        if (r->errs->items[i].format == fmt)
            return;
    va_list args;
    va_start(args, fmt);
    add_error(r, at, fmt, args);
    va_end(args);
}

void compose_warn(struct reader *r, const struct yaml *at, const char *fmt, ...)
{
    cleanup_buf struct buf b = BUF_INIT;
    int line = at ? at->line : 0, column = at ? at->column : 0;
    put_place(&b, file_at(at) ? file_at(at)->name : r->file, line, column);
    if (r->path_len > 0 && !r->tree)
        buf_printf(&b, "%s: ", r->path);
    struct compose_note note = {.line = line, .column = column, .message_at = b.len, .format = fmt};
    va_list args;
    va_start(args, fmt);
    put_message(r, at, &b, fmt, args);
    va_end(args);
    note_add(r->errs->warnings, &r->errs->warnings_n, &r->errs->warnings_more,
             has_room_for_warning(r->errs, b.data + note.message_at, fmt), note, &b);
}

void compose_error_at(struct compose_errors *errs, const char *file, int line, int column,
                      const char *fmt, ...)
{
    cleanup_buf struct buf b = BUF_INIT;
    put_place(&b, file, line, column);
    va_list args;
    va_start(args, fmt);
    buf_vprintf(&b, fmt, args);
    va_end(args);
    note_add(errs->items, &errs->n, &errs->more, errs->n < COMPOSE_ERRORS_MAX,
             (struct compose_note){.line = line, .column = column}, &b);
}

void compose_warn_at(struct compose_errors *errs, const char *file, int line, const char *fmt, ...)
{
    cleanup_buf struct buf b = BUF_INIT;
    put_place(&b, file, line, 1);
    struct compose_note note = {.line = line, .column = 1, .message_at = b.len, .format = fmt};
    va_list args;
    va_start(args, fmt);
    buf_vprintf(&b, fmt, args);
    va_end(args);
    note_add(errs->warnings, &errs->warnings_n, &errs->warnings_more,
             has_room_for_warning(errs, b.data + note.message_at, fmt), note, &b);
}

void compose_tree_report(struct compose_errors *errs, bool error, const struct yaml *at,
                         const char *subject, const char *fmt, va_list args)
{
    const struct compose_file *file = at->source;
    cleanup_buf struct buf b = BUF_INIT;
    put_place(&b, file->name, at->line, at->column);
    /* Messages that differ only in their subject are no repetitions here. */
    struct compose_note note = {
        .line = at->line, .column = at->column, .message_at = b.len, .format = fmt};
    if (subject)
        buf_printf(&b, "%s: ", subject);
    buf_vprintf(&b, fmt, args);
    if (error)
        note_add(errs->items, &errs->n, &errs->more, errs->n < COMPOSE_ERRORS_MAX, note, &b);
    else
        note_add(errs->warnings, &errs->warnings_n, &errs->warnings_more,
                 has_room_for_warning(errs, b.data + note.message_at, fmt), note, &b);
}

static void notes_release(struct compose_note *items, size_t n)
{
    for (size_t i = 0; i < n; i++)
        free(items[i].text);
}

void compose_errors_release(struct compose_errors *errs)
{
    notes_release(errs->items, errs->n);
    notes_release(errs->warnings, errs->warnings_n);
    *errs = (struct compose_errors){0};
}

size_t compose_enter(struct reader *r, const char *name)
{
    size_t before = r->path_len;
    cleanup_free char *longer =
        str_printf("%.*s%s%.64s", (int)before, str_or_empty(r->path), before ? "." : "", name);
    free(r->path);
    r->path = steal(&longer);
    r->path_len = strlen(r->path);
    return before;
}

void compose_leave(struct reader *r, size_t before)
{
    r->path_len = before;
    r->path[before] = '\0';
}

struct compose_trail compose_suspend(struct reader *r)
{
    struct compose_trail before = {r->path, r->path_len};
    r->path = NULL;
    r->path_len = 0;
    return before;
}

void compose_resume(struct reader *r, struct compose_trail before)
{
    free(r->path);
    r->path = before.path;
    r->path_len = before.len;
}

/* --- scalars ------------------------------------------------------------------------------- */

const char *compose_kind(const struct yaml *node)
{
    switch (node->kind) {
    case YAML_NULL:
        return "empty";
    case YAML_SCALAR:
        return "a single value";
    case YAML_LIST:
        return "a list";
    case YAML_MAP:
        return "a mapping";
    }
    return "";
}

/* True if @value, which the variable @name has, comes from an encrypted file. */
static bool is_secret_value(struct reader *r, const char *name, const char *value)
{
    const struct compose_options *o = r->options;
    if (o->lookup_is_secret)
        return o->lookup_is_secret(o->lookup_data, name);
    return compose_env_is_secret(&r->dotenv, name) && value == compose_env_get(&r->dotenv, name);
}

static const char *scope_get(void *data, const char *name)
{
    struct reader *r = data;
    if (r->project.name && !r->former && strcmp(name, "COMPOSE_PROJECT_NAME") == 0) {
        r->name_used = true;
        return r->project.name;
    }
    const struct compose_options *o = r->options;
    const char *value = o->lookup ? o->lookup(o->lookup_data, name) : getenv(name);
    if (!value && !o->lookup)
        value = compose_env_get(&r->dotenv, name);
    if (value && o->inputs && !r->unrecorded)
        compose_inputs_add_variable(o->inputs, name, value, is_secret_value(r, name, value));
    return value;
}

/* What is set for the first file has precedence, then what is for one that includes others. */
static const char *get_in(struct reader *r, const struct compose_file *file, const char *name)
{
    if (!file)
        return scope_get(r, name);
    const char *value = get_in(r, file->outer, name);
    return value ? value : compose_env_get(&file->defaults, name);
}

static bool has_string(char *const *strings, size_t n, const char *wanted)
{
    for (size_t i = 0; i < n; i++)
        if (strcmp(strings[i], wanted) == 0)
            return true;
    return false;
}

void compose_note_secret_file(const struct compose_options *options, const char *path,
                              bool is_certain)
{
    if (options->on_secret_file)
        options->on_secret_file(options->secret_file_data, path, is_certain);
}

void compose_note_input(struct reader *r, const char *name, bool has_value)
{
    struct deploy_files *read = &r->project.read;
    char ***names = has_value ? &read->inputs.names : &read->unset;
    size_t *n = has_value ? &read->inputs.names_n : &read->unset_n;
    if (*n < STACK_INPUTS_MAX && strlen(name) <= STACK_INPUT_BYTES_MAX &&
        !has_string(*names, *n, name))
        compose_strings_add(names, n, str_copy(name));
}

/* With @has_default, a variable that is missing does not count as unset. */
static const char *get_and_note(struct compose_place *place, const char *name, bool has_default)
{
    const char *value = get_in(place->reader, file_at(place->at), name);
    const bool has_value = value && *value;
    /* Wherry's own depend on who deploys. An empty value is a choice, but not for a password. */
    if (!str_starts(name, "WHERRY_") &&
        (has_value || drawn_secret_key_is_credential(name) || (!value && !has_default)))
        compose_note_input(place->reader, name, has_value);
    return value;
}

static const char *text_get(void *data, const char *name)
{
    return get_and_note(data, name, false);
}

/* If there turns out to be no default, text_unset() follows. */
static const char *text_get_or_default(void *data, const char *name)
{
    return get_and_note(data, name, true);
}

static bool is_secret_in(struct reader *r, const struct compose_file *file, const char *name)
{
    if (!file) /* only if that very value is the one that counts */
        return is_secret_value(r, name, scope_get(r, name));
    return get_in(r, file->outer, name) ? is_secret_in(r, file->outer, name)
                                        : compose_env_is_secret(&file->defaults, name);
}

static bool text_is_secret(void *data, const char *name)
{
    struct compose_place *place = data;
    return is_secret_in(place->reader, file_at(place->at), name);
}

/* A text whose variables are being replaced. */
struct text {
    struct compose_place place; /* first, so that a pointer to this is one to the place */
    char secret[65];            /* a variable in it that comes from an encrypted file, or "" */
};

static void text_on_secret(void *data, const char *name)
{
    struct text *text = data;
    snprintf(text->secret, sizeof(text->secret), "%.64s", name);
}

static void text_unset(void *data, const char *name)
{
    struct compose_place *place = data;
    struct reader *r = place->reader;
    text_get(data, name);
    for (size_t i = 0; i < r->unset_n; i++)
        if (strcmp(r->unset[i], name) == 0)
            return;
    if (r->unset_n == UNSET_MAX)
        return;
    compose_strings_add(&r->unset, &r->unset_n, str_copy(name));
    compose_warn(r, place->at, "variable '%.64s' is not set; using an empty string", name);
}

struct compose_scope compose_scope(struct reader *r)
{
    return (struct compose_scope){.get = scope_get, .data = r};
}

struct compose_scope compose_scope_at(struct compose_place *place)
{
    return (struct compose_scope){.get = text_get, .data = place, .is_secret = text_is_secret};
}

void compose_refuse_secret(struct reader *r, const struct yaml *at, const char *name)
{
    compose_error(r, at,
                  "variable '%.64s' is encrypted, and viewers could read it here; use it only in a "
                  "service's environment: or in a secret, or leave it unencrypted (see "
                  "unencrypted_regex in sops)",
                  name);
}

char *compose_text(struct reader *r, const struct yaml *node)
{
    return compose_secret_text(r, node, NULL);
}

char *compose_secret_text(struct reader *r, const struct yaml *node, bool *ret_secret)
{
    if (node->kind != YAML_SCALAR) {
        compose_error(r, node, "must be a string, but is %s", compose_kind(node));
        return NULL;
    }
    struct text text = {.place = {r, node}};
    struct compose_scope scope = {.get = text_get_or_default,
                                  .on_unset = text_unset,
                                  .data = &text,
                                  .is_secret = text_is_secret,
                                  .on_secret = text_on_secret};
    cleanup_buf struct buf out = BUF_INIT;
    struct err err;
    if (r->text_left == 0)
        return NULL; /* said already */
    if (compose_interpolate(node->text, &scope, &out, &err) < 0) {
        /* The message of ${NAME:?...} may quote other variables. */
        compose_error(r, node, "%s",
                      *text.secret
                          ? "cannot substitute its variables: one is missing, invalid or too long"
                          : err.msg);
        return NULL;
    }
    if (*text.secret && !ret_secret) {
        compose_refuse_secret(r, node, text.secret);
        return NULL;
    }
    if (ret_secret)
        *ret_secret = *text.secret != '\0';
    if (out.len >= r->text_left) {
        r->text_left = 0;
        compose_error(r, node,
                      "the file is too large after expanding variables and aliases (limit %d MiB); "
                      "split it into several stacks",
                      COMPOSE_TEXTS_MAX >> 20);
        return NULL;
    }
    r->text_left -= out.len;
    return buf_take(&out);
}

void compose_read_text(struct reader *r, const struct yaml *node, char **ret)
{
    char *text = compose_text(r, node);
    if (!text)
        return;
    free(*ret);
    *ret = text;
}

bool compose_read_bool(struct reader *r, const struct yaml *node, bool *ret)
{
    static const char *const names[] = {"false", "no", "off", "n", "true", "yes", "on", "y"};
    cleanup_free char *text = compose_text(r, node);
    if (!text)
        return false;
    for (size_t i = 0; i < ARRAY_SIZE(names); i++) {
        if (strcasecmp(text, names[i]) != 0)
            continue;
        *ret = i >= ARRAY_SIZE(names) / 2;
        return true;
    }
    compose_error(r, node, "'%.64s' must be true or false", text);
    return false;
}

/* Other ways of YAML to write a whole number: 65_536, +1, 2.0, 1e3, 0x10. */
static bool yaml_number(const char *text, int64_t min, int64_t max, int64_t *ret)
{
    cleanup_buf struct buf digits = BUF_INIT;
    char *end;
    for (; *text; text++)
        if (*text != '_')
            buf_putc(&digits, *text);
    double value = strtod(str_or_empty(digits.data), &end);
    if (digits.len == 0 || *end || !(value > -1e15 && value < 1e15))
        return false;
    int64_t whole = (int64_t)value;
    if ((double)whole != value || whole < min || whole > max)
        return false;
    *ret = whole;
    return true;
}

bool compose_read_number(struct reader *r, const struct yaml *node, int64_t min, int64_t max,
                         int64_t *ret)
{
    cleanup_free char *text = compose_text(r, node);
    if (!text)
        return false;
    if (compose_number(text, min, max, ret) || yaml_number(text, min, max, ret))
        return true;
    compose_error(r, node, "'%.64s' must be an integer from %lld to %lld", text, (long long)min,
                  (long long)max);
    return false;
}

bool compose_read_duration(struct reader *r, const struct yaml *node, int64_t *ret_ms)
{
    cleanup_free char *text = compose_text(r, node);
    if (!text)
        return false;
    if (compose_duration(text, ret_ms))
        return true;
    compose_error(r, node, "'%.64s' must be a duration with a unit, such as 10s, 1m30s or 500ms",
                  text);
    return false;
}

bool compose_read_size(struct reader *r, const struct yaml *node, int64_t *ret_bytes)
{
    cleanup_free char *text = compose_text(r, node);
    if (!text)
        return false;
    if (compose_size(text, ret_bytes))
        return true;
    compose_error(r, node, "'%.64s' must be a size such as 64M, 1.5gb or 1024 (bytes)", text);
    return false;
}

bool compose_read_milli(struct reader *r, const struct yaml *node, int64_t *ret_milli)
{
    cleanup_free char *text = compose_text(r, node);
    if (!text)
        return false;
    if (compose_milli(text, ret_milli))
        return true;
    compose_error(r, node, "'%.64s' must be a number of CPUs such as 2 or 0.5", text);
    return false;
}

int compose_read_choice(struct reader *r, const struct yaml *node, const char *const *names)
{
    cleanup_free char *text = compose_text(r, node);
    if (!text)
        return -1;
    cleanup_buf struct buf all = BUF_INIT;
    for (int i = 0; names[i]; i++) {
        if (strcasecmp(text, names[i]) == 0)
            return i;
        buf_printf(&all, "%s%s", i == 0 ? "" : names[i + 1] ? ", " : " or ", names[i]);
    }
    compose_error(r, node, "'%.64s' must be %s", text, str_or_empty(all.data));
    return -1;
}

bool compose_is_list(struct reader *r, const struct yaml *node, const char *meant)
{
    if (node->kind == YAML_LIST)
        return true;
    compose_error(r, node, "must be %s, but is %s", meant, compose_kind(node));
    return false;
}

bool compose_is_map(struct reader *r, const struct yaml *node, const char *meant)
{
    if (node->kind == YAML_MAP)
        return true;
    compose_error(r, node, "must be %s, but is %s%s", meant, compose_kind(node),
                  node->kind == YAML_NULL ? "; indent its contents below it" : "");
    return false;
}

void compose_check_name(struct reader *r, const struct yaml *at, const char *name)
{
    static const char letters[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-";
    size_t len = strlen(name);
    if (len == 0 || len > DNS_NAME_MAX || strspn(name, letters) != len)
        compose_error(r, at, "invalid name '%.64s': use up to %d letters, digits, '.', '_' and '-'",
                      name, DNS_NAME_MAX);
}

void compose_use(struct compose_uses *uses, const struct compose_draft *draft, const char *name,
                 const struct yaml *at)
{
    if ((uses->n & (uses->n - 1)) == 0)
        uses->items = mem_resize(uses->items, uses->n ? uses->n * 2 : 1, sizeof(*uses->items));
    uses->items[uses->n++] = (struct compose_use){draft->index, str_copy(name), at};
}
