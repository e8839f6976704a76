/* SPDX-License-Identifier: Apache-2.0 */
/*
 * embedded_scripts - run steps of the shell scripts that are built into the binary.
 *
 * A step is a function step_NAME of local.sh or remote.sh. Its result goes to standard output. On
 * standard error, lines that begin with "note: " are for the user, and the last other line says why
 * it failed. Script and arguments travel on standard input, so no list of processes and no log of
 * sudo shows a token, and the login shell of a machine may be any. Any thread.
 */
#ifndef WHERRY_CLI_MACHINE_EMBEDDED_SCRIPTS_H
#define WHERRY_CLI_MACHINE_EMBEDDED_SCRIPTS_H

#include "cli/machine/subprocess.h"

#include <stdbool.h>

/* Append to @input the script that makes a machine run @step, a name and its arguments. Returns a
 * command, which the caller frees, that reads exactly that script. Whatever follows is the step's
 * own input. */
char *script_remote(const char *const *step, struct buf *input);

/* Drop what the login shell printed before a remote step began, from its output or its errors.
 * Returns false, and drops nothing, if the step never began. */
bool script_drop_greeting(struct buf *stream);

/* Run @step of local.sh and print its notes. @out, which may be NULL, gets its result. */
int script_local(const char *const *step, struct buf *out, struct err *err);

/* Do the same for @step of remote.sh, on this machine. */
int script_here(const char *const *step, struct buf *out, struct err *err);

/* Return the outcome of a step: 0, or ERR_FAILED with its reason. Its notes are added to @notes,
 * one per line. */
int script_outcome(const struct subprocess *child, struct buf *notes, struct err *err);

/* The value in the line "@key=VALUE" of a result, or "". The caller frees it. */
char *script_value(const struct buf *result, const char *key);

/* Write install.sh and the files for systemd into @folder, as an archive has them. */
int script_write_kit(const char *folder, struct err *err);

#endif
