/* SPDX-License-Identifier: Apache-2.0 */
/* Words and variables of a Dockerfile. */
#include "base/dockerfile/dockerfile.h"

#include "base/base.h"

#include <ctype.h>
#include <fnmatch.h>

enum {
    SCOPE_MAX = 256 << 10, /* bytes of all values */
    DEPTH_MAX = 8,         /* of ${A:-${B:-…}} */
    MATCHED_MAX = 4 << 20, /* bytes that the globs of one text are tried on */
};

char *dockerfile_word(const char **text)
{
    const char *begin = *text + strspn(*text, " \t");
    const char *end = begin;
    for (char quote = 0; *end && (quote || !isblank((unsigned char)*end)); end++) {
        if (*end == '\\' && end[1] && quote != '\'')
            end++;
        else if (*end == quote)
            quote = 0;
        else if (!quote && (*end == '"' || *end == '\''))
            quote = *end;
    }
    *text = end + strspn(end, " \t");
    return end > begin ? str_printf("%.*s", (int)(end - begin), begin) : NULL;
}

struct expansion {
    const char *at;
    const struct build_scope *scope;
    bool unquote;
    size_t added;   /* bytes, by variables */
    size_t matched; /* bytes */
    bool extended;  /* a form was seen that dockerfile_simplify() replaces */
    struct err err; /* the first problem */
};

static void fail(struct expansion *e, const char *name, const char *problem)
{
    if (e->err.code == 0)
        err_set(&e->err, ERR_INVALID, "%.60s: %.150s", name, problem);
}

static bool matches(struct expansion *e, const char *glob, const char *text, size_t len)
{
    e->matched += len + strlen(glob) + 1;
    if (e->matched > MATCHED_MAX)
        return false;
    cleanup_free char *part = str_printf("%.*s", (int)len, text);
    return fnmatch(glob, part, 0) == 0;
}

/* Append @value without the start or the end that @glob matches. */
static void put_trimmed(struct expansion *e, const char *value, const char *glob, bool front,
                        bool longest, struct buf *out)
{
    size_t len = strlen(value);
    for (size_t i = 0; i <= len && e->matched <= MATCHED_MAX; i++) {
        size_t cut = longest ? len - i : i;
        if (matches(e, glob, front ? value : value + len - cut, cut)) {
            buf_append(out, front ? value + cut : value, len - cut);
            return;
        }
    }
    buf_puts(out, value);
}

/* Append @value with @word in place of the first match of @glob, or of @all. */
static void put_replaced(struct expansion *e, const char *value, const char *glob, const char *word,
                         bool all, struct buf *out)
{
    bool plain = !strpbrk(glob, "*?[\\");
    while (*value && e->matched <= MATCHED_MAX && e->added <= DOCKERFILE_VALUE_MAX) {
        size_t len = plain ? strlen(glob) * str_starts(value, glob) : strlen(value);
        while (!plain && len > 0 && !matches(e, glob, value, len))
            len--;
        if (len == 0) {
            buf_putc(out, *value++);
            continue;
        }
        buf_puts(out, word);
        e->added += strlen(word);
        value += len;
        if (!all)
            break;
    }
    buf_puts(out, value);
}

static bool expand(struct expansion *e, int depth, char stop, bool glob, struct buf *out);

/* e->at is behind "${NAME". False: the syntax is wrong. */
static bool expand_modifier(struct expansion *e, int depth, const char *name, const char *value,
                            struct buf *out)
{
    cleanup_buf struct buf first = BUF_INIT, second = BUF_INIT;
    bool colon = *e->at == ':', set = value && (*value || !colon);
    char kind = e->at[colon];
    if (!kind || !strchr(colon ? "-+?" : "-+?#%/", kind))
        return false;
    bool glob = strchr("#%/", kind), twice = glob && e->at[1] == kind;
    e->at += 1 + colon + twice;
    e->extended |= !colon || kind == '?';
    if (!expand(e, depth + 1, kind == '/' ? '/' : '}', glob, &first) ||
        (kind == '/' && !expand(e, depth + 1, '}', false, &second)))
        return false;
    const char *word = str_or_empty(first.data);
    if (kind == '/')
        put_replaced(e, str_or_empty(value), word, str_or_empty(second.data), twice, out);
    else if (glob)
        put_trimmed(e, str_or_empty(value), word, kind == '#', twice, out);
    else if (kind == '?' && !set)
        fail(e, name, *word ? word : "the variable must be set");
    else
        buf_puts(out, kind == (set ? '+' : '-') ? word : str_or_empty(value));
    return true;
}

/* e->at is behind a dollar sign. */
static void expand_variable(struct expansion *e, int depth, struct buf *out)
{
    bool braces = *e->at == '{';
    const char *begin = e->at + braces;
    const char *end = begin;
    while (isalnum((unsigned char)*end) || *end == '_')
        end++;
    cleanup_free char *name = str_printf("%.*s", (int)(end - begin), begin);
    if (*name && depth == DEPTH_MAX)
        fail(e, name, "variables are nested too deeply");
    if (!*name || depth == DEPTH_MAX || e->added > DOCKERFILE_VALUE_MAX) {
        buf_putc(out, '$');
        return;
    }
    const char *value = pair_get(e->scope->pairs, e->scope->pairs_n, name);
    e->at = end + (braces && *end == '}');
    e->added += strlen(str_or_empty(value));
    if (!braces || *end == '}')
        buf_puts(out, str_or_empty(value));
    else if (!expand_modifier(e, depth, name, value, out))
        fail(e, name, "invalid substitution");
    if (e->added > DOCKERFILE_VALUE_MAX || e->matched > MATCHED_MAX)
        fail(e, name, "the value is too long to expand");
}

/* Up to @stop, or with 0 to the end. A @glob keeps its backslashes. False: @stop is missing. */
static bool expand(struct expansion *e, int depth, char stop, bool glob, struct buf *out)
{
    for (char quote = 0; *e->at;) {
        char c = *e->at++;
        if (c == stop && !quote)
            return true;
        if (c == quote) {
            quote = 0;
        } else if (e->unquote && !quote && (c == '"' || c == '\'')) {
            quote = c;
        } else if (c == '\\' && quote != '\'' && *e->at &&
                   (glob || *e->at == '$' ||
                    (e->unquote && (!quote || *e->at == quote || *e->at == '\\')))) {
            buf_puts(out, glob ? "\\" : "");
            buf_putc(out, *e->at++);
        } else if (c == '$' && quote != '\'') {
            expand_variable(e, depth, out);
        } else {
            buf_putc(out, c);
        }
    }
    return !stop;
}

char *dockerfile_expand(const char *text, const struct build_scope *scope, bool unquote)
{
    struct buf out = BUF_INIT;
    expand(&(struct expansion){.at = text, .scope = scope, .unquote = unquote}, 0, 0, false, &out);
    return buf_take(&out);
}

int dockerfile_check_variables(const char *text, const struct build_scope *scope, bool unquote,
                               struct err *err)
{
    cleanup_buf struct buf out = BUF_INIT;
    struct expansion e = {.at = text, .scope = scope, .unquote = unquote};
    expand(&e, 0, 0, false, &out);
    return e.err.code < 0 ? err_set(err, e.err.code, "%s", e.err.msg) : 0;
}

void dockerfile_simplify(const char *text, const struct build_scope *scope,
                         void (*on_value)(void *arg, const char *value, struct buf *out), void *arg,
                         struct buf *out)
{
    struct expansion e = {.at = text, .scope = scope, .unquote = true};
    for (char quote = 0; *e.at;) {
        cleanup_buf struct buf value = BUF_INIT;
        const char *begin = e.at++;
        e.extended = false;
        if (*begin == quote)
            quote = 0;
        else if (!quote && (*begin == '"' || *begin == '\''))
            quote = *begin;
        else if (*begin == '\\' && quote != '\'' && *e.at)
            e.at++;
        else if (*begin == '$' && quote != '\'')
            expand_variable(&e, 0, &value);
        if (e.extended)
            on_value(arg, str_or_empty(value.data), out);
        else
            buf_append(out, begin, (size_t)(e.at - begin));
    }
}

static size_t size_of(const struct build_scope *scope)
{
    size_t size = 0;
    for (size_t i = 0; i < scope->pairs_n; i++)
        size += strlen(scope->pairs[i].value);
    return size;
}

int dockerfile_declare(const struct dockerfile *file, const struct recipe *recipe,
                       const struct instruction *step, struct build_scope *scope, struct err *err)
{
    bool arg = str_equal(step->keyword, "ARG");
    /* In "ENV a=1 b=$a", b gets the value that a had before. An ARG sees its predecessors. */
    cleanup_of(build_scope) struct build_scope before = {0};
    const struct build_scope *seen = arg ? scope : &before;
    record_copy(&build_scope_type, scope, &before);
    for (const char *rest = step->rest;;) {
        cleanup_free char *word = dockerfile_word(&rest);
        if (!word)
            return 0;
        char *written = word;
        strsep(&written, "=");
        const char *text = written || arg ? written : rest; /* ENV NAME the rest of the line */
        cleanup_free char *name = dockerfile_expand(word, seen, true);
        const char *value =
            text ? NULL : pair_get(file->globals.pairs, file->globals.pairs_n, name);
        rest = text == rest ? "" : rest;
        for (size_t i = 0; arg && i < recipe->args_n; i++) {
            if (str_equal(recipe->args[i].key, name)) {
                value = str_or_empty(recipe->args[i].value);
                text = NULL;
            }
        }
        if (text && dockerfile_check_variables(text, seen, true, err) < 0)
            return ERR_INVALID;
        cleanup_free char *result = text ? dockerfile_expand(text, seen, true) : str_copy(value);
        if (!result)
            continue;
        if (scope->pairs_n >= DOCKERFILE_VARIABLES_MAX ||
            size_of(scope) + strlen(result) > SCOPE_MAX)
            return err_set(err, ERR_INVALID, "too many variables (limit %d, with %d bytes in all)",
                           DOCKERFILE_VARIABLES_MAX, SCOPE_MAX);
        recipe_set(&scope->pairs, &scope->pairs_n, name, result);
    }
}
