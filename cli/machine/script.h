/* SPDX-License-Identifier: Apache-2.0 */
/*
 * script - run steps of the shell scripts that are built into the binary.
 *
 * A step is a shell function step_NAME in local.sh (for this machine) or remote.sh (for a node).
 * Its result goes to standard output. On standard error, lines that begin with "note: " are for the
 * user, and the last of the other lines says why the step failed. The script and its arguments are
 * passed on standard input. So a token never shows in the process list or in sudo's log, and the
 * machine's login shell does not matter. Any thread.
 */
#ifndef WHERRY_CLI_MACHINE_SCRIPT_H
#define WHERRY_CLI_MACHINE_SCRIPT_H

#include "cli/machine/subprocess.h"

/* Append to @input the script that runs @step on a remote machine. @step is a NULL-terminated list
 * of the step's name and its arguments. Returns the shell command that reads and runs exactly that
 * script; the caller frees the command. Anything appended to @input afterwards is the step's
 * standard input. */
char *script_remote(const char *const *step, struct buf *input);

/* Remove from @stream, a remote step's standard output or standard error, what the login shell
 * printed before the step began. Returns false, and removes nothing, if the step never began. */
bool script_drop_greeting(struct buf *stream);

/* Run @step of local.sh and print its notes. Its result is appended to @out, which may be NULL. */
int script_local(const char *const *step, struct buf *out, struct err *err);

/* Run @step of remote.sh on this machine. Notes and @out are handled as in script_local(). */
int script_here(const char *const *step, struct buf *out, struct err *err);

/* Return 0 if the step that @child ran has succeeded, or else ERR_FAILED with the step's reason.
 * The step's notes are appended to @notes, one per line. */
int script_outcome(const struct subprocess *child, struct buf *notes, struct err *err);

/* Return VALUE from the line "@key=VALUE" in @result, or "" if there is no such line. The caller
 * frees it. */
char *script_value(const struct buf *result, const char *key);

/* Write install.sh and the systemd files into @folder, in the layout of a release archive. */
int script_write_kit(const char *folder, struct err *err);

#endif
