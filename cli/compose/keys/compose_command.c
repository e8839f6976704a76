/* SPDX-License-Identifier: Apache-2.0 */
/*
 * command and entrypoint. No shell reads them. Docker Compose silently ends their text at the first
 * unquoted ';', '&', '|', '<' or '>'. We do so where that is clearly a shell operator. Within a
 * word, as in a URL or a password, it stays. Both get a warning.
 */
#include "cli/compose/keys/compose_container.h"

#include "base/base.h"

#define BLANKS       " \t\r\n"
#define SHELL_ADVICE "to use a shell, write [\"/bin/sh\", \"-c\", \"...\"]"

/* The first unquoted operator character in @text, or NULL. *@ret_word is the start of its word. */
static const char *find_operator(const char *text, const char **ret_word)
{
    char closing = '\0';
    *ret_word = text;
    for (const char *at = text; *at; at++) {
        if (*at == '\\' && closing != '\'' && at[1])
            at++;
        else if (closing && *at == closing)
            closing = '\0';
        else if (closing)
            continue;
        else if (strchr("'\"`", *at))
            closing = *at;
        else if (str_starts(at, "$("))
            closing = ')';
        else if (strchr(BLANKS, *at))
            *ret_word = at + 1;
        else if (strchr(";&|<>", *at))
            return at;
    }
    return NULL;
}

static bool is_shell_operator(const char *word)
{
    static const char *const whole[] = {"&&", "||", "|", ";", ">", ">>", "<", "&", "&>"};
    static const char *const redirections[] = {">/", ">>/", "&>/", ">&", "1>", "2>"};
    for (size_t i = 0; i < ARRAY_SIZE(whole); i++)
        if (str_equal(word, whole[i]))
            return true;
    for (size_t i = 0; i < ARRAY_SIZE(redirections); i++)
        if (str_starts(word, redirections[i]))
            return true;
    return false;
}

static bool split(struct reader *r, const struct yaml *value, const char *text, char ***ret,
                  size_t *ret_n)
{
    struct err err;
    if (compose_split(text, ret, ret_n, &err) == 0)
        return true;
    compose_error(r, value, "%s; to avoid quoting, use a list: [\"program\", \"argument\"]",
                  err.msg);
    return false;
}

/* What follows a shell operator goes to @rest; with NULL it stays in @ret. */
static void read_text(struct reader *r, const struct yaml *value, char ***ret, size_t *ret_n,
                      char ***rest, size_t *rest_n)
{
    cleanup_free char *text = compose_text(r, value);
    const char *start = NULL;
    const char *at = text ? find_operator(text, &start) : NULL;
    cleanup_free char *word = at ? str_printf("%.*s", (int)strcspn(start, BLANKS), start) : NULL;
    if (at && rest && is_shell_operator(word) && start > text + strspn(text, BLANKS)) {
        cleanup_free char *before = str_printf("%.*s", (int)(start - text), text);
        if (split(r, value, before, ret, ret_n) && split(r, value, start, rest, rest_n))
            compose_warn(
                r, value,
                "the command is not run in a shell, so it ends before '%.20s', as in Docker "
                "Compose; " SHELL_ADVICE,
                word);
    } else if (text && split(r, value, text, ret, ret_n) && at) {
        compose_warn(
            r, value,
            "the command is not run in a shell, so '%c' is passed as an argument or a part of "
            "one; quote it if that is meant, or " SHELL_ADVICE,
            *at);
    }
}

static bool read_words(struct reader *r, const struct yaml *value, char ***ret, size_t *ret_n,
                       char ***rest, size_t *rest_n)
{
    if (value->kind == YAML_NULL)
        return false;
    if (value->kind == YAML_SCALAR) {
        read_text(r, value, ret, ret_n, rest, rest_n);
        return true;
    }
    if (!compose_is_list(r, value, "a string or a list"))
        return true;
    if (value->n > COMPOSE_WORDS_MAX) {
        compose_error(r, value, "too many arguments (limit %d)", COMPOSE_WORDS_MAX);
        return true;
    }
    for (size_t i = 0; i < value->n; i++) {
        char *text = compose_text(r, value->items[i]);
        if (text)
            compose_strings_add(ret, ret_n, text);
    }
    return true;
}

bool compose_read_words(struct reader *r, const struct yaml *value, char ***ret, size_t *ret_n)
{
    return read_words(r, value, ret, ret_n, NULL, NULL);
}

void compose_read_command(struct reader *r, const struct yaml *value, void *object)
{
    struct compose_service *s = ((struct compose_draft *)object)->service;
    s->spec.command_set = read_words(r, value, &s->spec.command, &s->spec.command_n,
                                     &s->command_rest, &s->command_rest_n);
}

void compose_read_entrypoint(struct reader *r, const struct yaml *value, void *object)
{
    struct compose_service *s = ((struct compose_draft *)object)->service;
    s->spec.entrypoint_set = read_words(r, value, &s->spec.entrypoint, &s->spec.entrypoint_n,
                                        &s->entrypoint_rest, &s->entrypoint_rest_n);
}
