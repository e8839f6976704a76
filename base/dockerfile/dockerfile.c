/* SPDX-License-Identifier: Apache-2.0 */
#include "base/dockerfile/dockerfile.h"

#include "base/base.h"

#include <ctype.h>
#include <stdarg.h>

struct parser {
    struct dockerfile file;
    const char *at;
    int64_t line; /* that was read last */
};

int dockerfile_error(const struct dockerfile *file, int64_t line, struct err *err, const char *fmt,
                     ...)
{
    cleanup_buf struct buf text = BUF_INIT;
    va_list args;
    va_start(args, fmt);
    buf_vprintf(&text, fmt, args);
    va_end(args);
    err_set(err, ERR_INVALID, "%s:%lld: %s", file->name, (long long)line, text.data);
    return ERR_INVALID;
}

/* Without its LF or CRLF; NULL at the end. */
static char *next_line(struct parser *p)
{
    const char *begin = p->at;
    if (!*begin)
        return NULL;
    size_t len = strcspn(begin, "\n");
    p->at += len + (begin[len] == '\n');
    p->line++;
    if (len > 0 && begin[len - 1] == '\r')
        len--;
    return str_printf("%.*s", (int)len, begin);
}

static void read_directive(struct parser *p, const char *comment)
{
    char key[8];
    char value;
    if (p->file.steps_n == 0 && sscanf(comment, "# %7[a-zA-Z] = %c", key, &value) == 2 &&
        strcasecmp(key, "escape") == 0)
        p->file.backtick = value == '`';
}

/* Append the next instruction to @out, and return the line that it begins on; 0 at the end. */
static int64_t join_lines(struct parser *p, struct buf *out)
{
    int64_t first = 0;
    for (;;) {
        cleanup_free char *line = next_line(p);
        if (!line)
            return first;
        const char *text = line + strspn(line, " \t");
        if (!*text || *text == '#') {
            read_directive(p, text);
            continue;
        }
        size_t len = strlen(line);
        while (isblank((unsigned char)line[len - 1]))
            len--;
        bool continued = line[len - 1] == (p->file.backtick ? '`' : '\\');
        buf_append(out, line, len - continued);
        first = first ? first : p->line;
        if (!continued)
            return first;
    }
}

static bool is_keyword(const char *word)
{
    static const char *const keywords[] = {
        "ADD",    "ARG",   "CMD",         "COPY",  "ENTRYPOINT", "ENV",
        "EXPOSE", "FROM",  "HEALTHCHECK", "LABEL", "MAINTAINER", "ONBUILD",
        "RUN",    "SHELL", "STOPSIGNAL",  "USER",  "VOLUME",     "WORKDIR"};
    for (size_t i = 0; i < ARRAY_SIZE(keywords); i++)
        if (str_equal(word, keywords[i]))
            return true;
    return false;
}

/* False when the file ends before the here-document does. */
static bool read_heredoc(struct parser *p, struct heredoc *doc)
{
    cleanup_buf struct buf text = BUF_INIT;
    for (;;) {
        cleanup_free char *line = next_line(p);
        if (!line)
            return false;
        const char *content = line + (doc->strip ? strspn(line, "\t") : 0);
        if (str_equal(content, doc->name)) {
            doc->text = buf_take(&text);
            return true;
        }
        buf_printf(&text, "%s\n", content);
    }
}

static int read_heredocs(struct parser *p, struct instruction *step, struct err *err)
{
    for (const char *rest = step->rest;;) {
        cleanup_free char *word = dockerfile_word(&rest);
        if (!word)
            return 0;
        const char *mark = word + strspn(word, "0123456789");
        if (!str_starts(mark, "<<") || strchr(mark + 2, '<'))
            continue;
        bool strip = mark[2] == '-';
        cleanup_free char *name =
            mark[2 + strip] ? str_copy(mark + 2 + strip) : dockerfile_word(&rest);
        if (!name || strchr(name, ')') || isdigit((unsigned char)*name))
            continue; /* a shift: $((1 << 4)) */
        if (step->heredocs_n == DOCKERFILE_PARTS_MAX)
            return dockerfile_error(&p->file, step->line, err,
                                    "too many here-documents in one instruction");
        struct heredoc *doc = &LIST_ADD(step->heredocs);
        *doc = (struct heredoc){.name = dockerfile_expand(name, &(struct build_scope){0}, true),
                                .quoted = strpbrk(name, "'\"\\") != NULL,
                                .strip = strip};
        if (!read_heredoc(p, doc))
            return dockerfile_error(&p->file, step->line, err,
                                    "unterminated here-document: missing '%.40s'", doc->name);
    }
}

static int read_instruction(struct parser *p, const char *text, struct instruction *step,
                            struct err *err)
{
    step->keyword = dockerfile_word(&text);
    for (char *c = step->keyword; c && *c; c++)
        *c = (char)toupper((unsigned char)*c);
    if (!is_keyword(step->keyword))
        return dockerfile_error(&p->file, step->line, err, "unknown instruction '%.40s'",
                                str_or_empty(step->keyword));
    while (str_starts(text, "--")) {
        if (step->flags_n == DOCKERFILE_PARTS_MAX)
            return dockerfile_error(&p->file, step->line, err,
                                    "too many options in one instruction");
        LIST_ADD(step->flags) = dockerfile_word(&text);
    }
    step->rest = str_copy(text);
    if (!*text && !str_equal(step->keyword, "CMD") && !str_equal(step->keyword, "ENTRYPOINT"))
        return dockerfile_error(&p->file, step->line, err, "%s requires an argument",
                                step->keyword);
    bool may_have_heredocs = str_equal(step->keyword, "RUN") || str_equal(step->keyword, "COPY") ||
                             str_equal(step->keyword, "ADD");
    return may_have_heredocs ? read_heredocs(p, step, err) : 0;
}

static int read_all(struct parser *p, struct err *err)
{
    struct dockerfile *file = &p->file;
    for (;;) {
        cleanup_buf struct buf text = BUF_INIT;
        int64_t line = join_lines(p, &text);
        if (line == 0)
            return 0;
        if (file->steps_n == DOCKERFILE_STEPS_MAX)
            return dockerfile_error(file, line, err, "too many instructions (limit %d)",
                                    DOCKERFILE_STEPS_MAX);
        struct instruction *step = &LIST_ADD(file->steps);
        *step = (struct instruction){.line = line};
        if (read_instruction(p, str_or_empty(text.data), step, err) < 0)
            return ERR_INVALID;
    }
}

int dockerfile_parse(const char *name, const char *text, struct dockerfile *ret, struct err *err)
{
    struct parser p = {.file.name = str_copy(name), .at = text};
    if (str_starts(text, "\xef\xbb\xbf"))
        p.at += 3;
    int rv = strlen(text) > DOCKERFILE_BYTES_MAX
                 ? dockerfile_error(&p.file, 1, err, "file is too large (limit %d bytes)",
                                    DOCKERFILE_BYTES_MAX)
                 : read_all(&p, err);
    if (rv < 0)
        dockerfile_cleanup(&p.file);
    else
        *ret = p.file;
    return rv;
}
