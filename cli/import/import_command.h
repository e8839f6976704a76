/* SPDX-License-Identifier: Apache-2.0 */
/*
 * import_command - run the programs that an import needs: docker, tar, and wherry itself.
 *
 * A command is a NULL-terminated list of words; no shell reads it. The program name "wherry" stands
 * for the running executable. Commands inherit this process's stderr. Blocking; one thread.
 */
#ifndef WHERRY_CLI_IMPORT_IMPORT_COMMAND_H
#define WHERRY_CLI_IMPORT_IMPORT_COMMAND_H

#include <stddef.h>

struct buf;
struct err;

/* Make a command from its words: STEP("docker", "ps"). */
#define STEP(...) ((const char *const[]){__VA_ARGS__, NULL})

/* A command that is built up word by word. The strings are borrowed. The caller must free() the
 * @words array. */
struct step {
    const char **words;
    size_t n;
};

/* Append @words to @step. */
void import_command_add(struct step *step, const char *const *words);

/* Run @command and wait for it to exit. Its output, at most 64 MiB, is appended to @out. If @out is
 * NULL, the output goes to this process's stdout. Returns ERR_FAILED if the exit status is not 0,
 * and ERR_CANCELED after an interruption. */
int import_command_run(const char *const *command, struct buf *out, struct err *err);

/* As import_command_run(), but the command's output is dropped. */
int import_command_run_quietly(const char *const *command, struct err *err);

/* Run @command with the file descriptors @in and @out as its input and output. */
int import_command_filter(const char *const *command, int in, int out, struct err *err);

/* Run @from | @to, dropping the output of @to. Both must succeed. */
int import_command_pipe(const char *const *from, const char *const *to, struct err *err);

/* Stop Ctrl-C, SIGTERM and a lost terminal from killing this process. If @cancel is true, these
 * signals make the running command and all later commands fail. Otherwise the signals are ignored.
 */
void import_command_on_interrupt(bool cancel);

/* Return true if one of those signals has come since import_command_on_interrupt(true). */
bool import_command_is_interrupted(void);

/* Print @command as an indented line that a shell can run. */
void import_command_print(const char *const *command);

#endif
