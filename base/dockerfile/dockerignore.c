/* SPDX-License-Identifier: Apache-2.0 */
#include "base/dockerfile/dockerignore.h"

#include "base/base.h"

#include <ctype.h>
#include <fnmatch.h>
#include <limits.h>

enum {
    PARTS_MAX = 62, /* of a pattern: a bit for each, and one for its end */
};

struct ignore_rule {
    char *parts[PARTS_MAX + 1];
    size_t n;
    bool exception;
};

void dockerignore_add(struct dockerignore *ignore, const char *pattern, bool exception)
{
    struct ignore_rule rule = {.exception = exception};
    cleanup_free char *copy = str_copy(pattern);
    for (char *rest = copy, *part; (part = strsep(&rest, "/")) && rule.n < PARTS_MAX;) {
        if (str_starts(part, "**") && part[2]) /* "**.log", in any folder */
            rule.parts[rule.n++] = str_copy("**");
        if (str_equal(part, "..") && rule.n > 0)
            free(rule.parts[--rule.n]);
        else if (*part && !str_equal(part, "."))
            rule.parts[rule.n++] = str_copy(part);
    }
    if (rule.n == 0)
        return;
    /* At the end it means all in the folder, but not the folder. */
    if (str_equal(rule.parts[rule.n - 1], "**"))
        rule.parts[rule.n - 1][1] = '\0';
    ARRAY_ADD(ignore->rules, ignore->n) = rule;
}

void dockerignore_parse(struct dockerignore *ignore, const char *text)
{
    cleanup_free char *copy = str_copy(text);
    for (char *rest = copy, *line; (line = strsep(&rest, "\n"));) {
        if (*line == '#')
            continue;
        for (size_t len = strlen(line); len > 0 && isspace((unsigned char)line[len - 1]); len--)
            line[len - 1] = '\0';
        line += strspn(line, " \t");
        bool exception = *line == '!';
        line += exception;
        dockerignore_add(ignore, line + strspn(line, " \t"), exception);
    }
}

/* Bit i of the result: the first i parts of @rule match @path. It stops once all of them do. */
static uint64_t follow(const struct ignore_rule *rule, const char *path)
{
    uint64_t reached = 1;
    while (*path && reached && !(reached >> rule->n)) {
        char name[NAME_MAX + 1];
        size_t len = strcspn(path, "/");
        uint64_t next = 0;
        str_fill(name, len < sizeof(name) ? len + 1 : sizeof(name), path);
        path += len + (path[len] == '/');
        for (size_t i = 0; i < rule->n; i++) {
            if (!(reached >> i & 1))
                continue;
            if (str_equal(rule->parts[i], "**")) {
                next |= 1ULL << i;
                reached |= 2ULL << i;
            } else if (fnmatch(rule->parts[i], name, 0) == 0) {
                next |= 2ULL << i;
            }
        }
        reached = next;
    }
    return reached;
}

enum files_choice dockerignore_choose(const struct dockerignore *ignore, const char *path,
                                      bool folder)
{
    enum files_choice left_out = FILES_SKIP;
    for (size_t i = ignore->n; i-- > 0;) {
        const struct ignore_rule *rule = &ignore->rules[i];
        uint64_t reached = follow(rule, path);
        if (reached >> rule->n)
            return rule->exception ? FILES_TAKE : left_out;
        if (reached && rule->exception && folder)
            left_out = FILES_IF_NEEDED;
    }
    return FILES_TAKE;
}

void dockerignore_release(struct dockerignore *ignore)
{
    for (size_t i = 0; i < ignore->n; i++)
        for (size_t k = 0; k < ignore->rules[i].n; k++)
            free(ignore->rules[i].parts[k]);
    free(ignore->rules);
    *ignore = (struct dockerignore){0};
}
