/* SPDX-License-Identifier: Apache-2.0 */
/*
 * external_commands - run the programs that an import needs: docker, tar, and wherry itself.
 *
 * A command is a NULL-terminated list of words; no shell reads it. "wherry" is this very program.
 * What a program writes to stderr goes to ours. Blocking; one thread.
 */
#ifndef WHERRY_CLI_IMPORT_EXTERNAL_COMMANDS_H
#define WHERRY_CLI_IMPORT_EXTERNAL_COMMANDS_H

#include <stdbool.h>
#include <stddef.h>

struct buf;
struct err;

#define STEP(...) ((const char *const[]){__VA_ARGS__, NULL})

/* A command that is put together. It borrows its words; free() @words. */
struct step {
    const char **words;
    size_t n;
};

/* Append @words to @step. */
void import_command_add(struct step *step, const char *const *words);

/* Run @command to its end. Its output is appended to @out, 64 MiB at most; NULL shows it.
 * ERR_FAILED unless it ends with 0, ERR_CANCELED after an interruption. */
int import_command_run(const char *const *command, struct buf *out, struct err *err);

/* As import_command_run(), but its output is dropped. */
int import_command_run_quietly(const char *const *command, struct err *err);

/* Run @command with the files @in and @out as its input and output. */
int import_command_filter(const char *const *command, int in, int out, struct err *err);

/* Run @from | @to, dropping the output of @to. Both must succeed. */
int import_command_pipe(const char *const *from, const char *const *to, struct err *err);

/* From now on, Ctrl-C, SIGTERM and a lost terminal do not kill this process. With @cancel, they
 * make the running step and all later ones fail. Without it, the steps continue. */
void import_command_on_interrupt(bool cancel);

#endif
