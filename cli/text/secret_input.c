/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/text/secret_input.h"

#include "base/base.h"
#include "base/text/text_file.h"

#include <termios.h>
#include <unistd.h>

enum {
    TOKEN_TEXT_MAX = 300,
};

void secret_free(char *text)
{
    if (text)
        explicit_bzero(text, strlen(text));
    free(text);
}

/* A line of the terminal, as it was typed, of at most @max bytes without its end. */
static int read_line(const char *prompt, size_t max, char **ret, struct err *err)
{
    size_t size = max + 3;
    char *line = mem_alloc(size, 1);
    int rv = 0;
    if (!fgets(line, (int)size, stdin)) {
        rv = err_set(err, ERR_INVALID, "%s: no input", prompt);
    } else {
        line[strcspn(line, "\r\n")] = '\0';
        if (strlen(line) > max)
            rv = err_set(err, ERR_INVALID, "%s is too long (limit %zu bytes)", prompt, max);
    }
    if (rv == 0)
        *ret = str_copy(line);
    explicit_bzero(line, size);
    free(line);
    return rv;
}

int secret_read(const char *prompt, size_t max, char **ret, struct err *err)
{
    struct termios before;
    if (tcgetattr(STDIN_FILENO, &before) < 0)
        return text_file_read_line("-", max, ret, err) < 0 ? err_wrap(err, "%s", prompt) : 0;
    struct termios quiet = before;
    quiet.c_lflag &= ~(tcflag_t)ECHO;
    fprintf(stderr, "%s: ", prompt);
    tcsetattr(STDIN_FILENO, TCSAFLUSH, &quiet);
    int rv = read_line(prompt, max, ret, err);
    tcsetattr(STDIN_FILENO, TCSAFLUSH, &before);
    fputc('\n', stderr);
    return rv;
}

int line_ask(const char *prompt, size_t max, char **ret, struct err *err)
{
    if (!isatty(STDIN_FILENO))
        return err_set(err, ERR_INVALID, "%s: not specified, and cannot prompt without a terminal",
                       prompt);
    fprintf(stderr, "%s: ", prompt);
    return read_line(prompt, max, ret, err);
}

int token_read(char **ret, struct err *err)
{
    char *typed = NULL;
    if (secret_read("Token", TOKEN_TEXT_MAX, &typed, err) == 0) {
        *ret = str_copy(text_trim(typed));
        secret_free(typed);
        return 0;
    }
    return err_set(
        err, ERR_INVALID,
        "no token given: on a node, run 'wherry token' for a join token or 'wherry token create' "
        "for an API token; for a registry, use 'wherry image registry login'");
}
