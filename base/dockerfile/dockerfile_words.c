/* SPDX-License-Identifier: Apache-2.0 */
/* Words and variables of a Dockerfile. */
#include "base/dockerfile/dockerfile.h"

#include "base/base.h"

#include <ctype.h>
#include <fnmatch.h>

enum {
    SCOPE_MAX = 256 << 10, /* bytes of all values */
    DEPTH_MAX = 8,         /* of ${A:-${B:-…}} */
    TRIMMED_MAX = 512,     /* bytes of a value or a pattern in ${A#glob} */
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

/* Append @value without what @rule ("#glob", "##glob", "%glob", "%%glob") matches. */
static void put_trimmed(const char *value, const char *rule, struct buf *out)
{
    bool front = *rule == '#';
    bool longest = rule[1] == *rule;
    size_t len = strlen(value);
    for (size_t i = 0; i <= len && len + strlen(rule) <= TRIMMED_MAX; i++) {
        size_t cut = longest ? len - i : i;
        cleanup_free char *part = str_printf("%.*s", (int)cut, front ? value : value + len - cut);
        if (fnmatch(rule + 1 + longest, part, 0) == 0) {
            buf_append(out, front ? value + cut : value, len - cut);
            return;
        }
    }
    buf_puts(out, value);
}

/* @rule is what follows the name between the braces. */
static void put_value(const char *value, const char *rule, struct buf *out)
{
    bool set = value && (*value || *rule != ':');
    rule += *rule == ':';
    if (*rule == '#' || *rule == '%')
        put_trimmed(str_or_empty(value), rule, out);
    else if (*rule == (set ? '+' : '-'))
        buf_puts(out, rule + 1);
    else
        buf_puts(out, str_or_empty(value));
}

struct expansion {
    const char *at;
    const struct build_scope *scope;
    bool unquote;
    size_t added; /* bytes, by variables */
};

static void expand(struct expansion *e, int depth, struct buf *out);

/* e->at is behind a dollar sign. */
static void expand_variable(struct expansion *e, int depth, struct buf *out)
{
    cleanup_buf struct buf rule = BUF_INIT;
    bool braces = *e->at == '{';
    const char *begin = e->at + braces;
    const char *end = begin;
    while (isalnum((unsigned char)*end) || *end == '_')
        end++;
    if (end == begin || depth == DEPTH_MAX || e->added > DOCKERFILE_VALUE_MAX) {
        buf_putc(out, '$');
        return;
    }
    cleanup_free char *name = str_printf("%.*s", (int)(end - begin), begin);
    const char *value = pair_get(e->scope->pairs, e->scope->pairs_n, name);
    e->at = end;
    e->added += strlen(str_or_empty(value));
    if (braces)
        expand(e, depth + 1, &rule);
    put_value(value, str_or_empty(rule.data), out);
}

/* Up to the end of the text, or below the top up to the closing brace. */
static void expand(struct expansion *e, int depth, struct buf *out)
{
    for (char quote = 0; *e->at;) {
        char c = *e->at++;
        if (c == '}' && depth > 0 && !quote)
            return;
        if (c == quote)
            quote = 0;
        else if (e->unquote && !quote && (c == '"' || c == '\''))
            quote = c;
        else if (c == '\\' && quote != '\'' && *e->at &&
                 (*e->at == '$' || *e->at == quote || (e->unquote && !quote)))
            buf_putc(out, *e->at++);
        else if (c == '$' && quote != '\'')
            expand_variable(e, depth, out);
        else
            buf_putc(out, c);
    }
}

char *dockerfile_expand(const char *text, const struct build_scope *scope, bool unquote)
{
    struct buf out = BUF_INIT;
    expand(&(struct expansion){.at = text, .scope = scope, .unquote = unquote}, 0, &out);
    return buf_take(&out);
}

static size_t size_of(const struct build_scope *scope)
{
    size_t size = 0;
    for (size_t i = 0; i < scope->pairs_n; i++)
        size += strlen(scope->pairs[i].value);
    return size;
}

void dockerfile_declare(const struct dockerfile *file, const struct recipe *recipe,
                        const struct instruction *step, struct build_scope *scope)
{
    bool arg = str_equal(step->keyword, "ARG");
    for (const char *rest = step->rest; scope->pairs_n < DOCKERFILE_VARIABLES_MAX;) {
        cleanup_free char *name = dockerfile_word(&rest);
        cleanup_free char *written = NULL;
        if (!name)
            return;
        char *equals = strchr(name, '=');
        if (equals) {
            *equals = '\0';
            written = dockerfile_expand(equals + 1, scope, true);
        } else if (!arg) { /* ENV NAME the rest of the line */
            written = dockerfile_expand(rest, scope, true);
            rest = "";
        }
        const char *value =
            written ? written : pair_get(file->globals.pairs, file->globals.pairs_n, name);
        for (size_t i = 0; arg && i < recipe->args_n; i++)
            if (str_equal(recipe->args[i].key, name))
                value = str_or_empty(recipe->args[i].value);
        if (value && size_of(scope) + strlen(value) <= SCOPE_MAX)
            recipe_set(&scope->pairs, &scope->pairs_n, name, value);
    }
}
