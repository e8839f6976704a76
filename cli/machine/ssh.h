/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ssh - run commands as root on a machine, through the system's ssh and the machine's sudo.
 *
 * Each machine is logged in to once, and all steps share that connection. ssh itself handles host
 * keys, passphrases and jump hosts. If sudo needs a password, the user is prompted, and the
 * password is kept only in memory.
 */
#ifndef WHERRY_CLI_MACHINE_SSH_H
#define WHERRY_CLI_MACHINE_SSH_H

#include "cli/machine/fleet.h"

/* Fail with ERR_INVALID unless @host has the form [USER@]HOST[:PORT], so that ssh cannot mistake it
 * for an option. */
int ssh_check_host(const char *host, struct err *err);

/* Log in to the machines that are not connected yet, and call ssh_probe() for each. On a terminal,
 * logins that need to prompt the user run one after the other. Main thread. */
void ssh_connect(struct fleet *fleet);

/* Close the connection to @m. The next step logs in again, without prompting the user. */
void ssh_disconnect(struct machine *m);

/* Collect the facts about @m (its system, daemon and cluster), and replace m->facts. Fails with
 * ERR_UNSUPPORTED if the machine does not run Linux. */
int ssh_probe(struct machine *m, struct err *err);

/* Run a step of the built-in script remote.sh on @m. @step is a NULL-terminated list of the step's
 * name and its arguments. */
int ssh_step(struct machine *m, const char *const *step, struct err *err);

/* Like ssh_step(), but the step reads the local @file on standard input, and its output is appended
 * to @out. @file and @out may be NULL. */
int ssh_exchange(struct machine *m, const char *const *step, const char *file, struct buf *out,
                 struct err *err);

/* Run @step with the @len bytes at @data as its input. */
int ssh_send(struct machine *m, const char *const *step, const void *data, size_t len,
             struct err *err);

/* Return the host name or address that ssh connects to for @m, or NULL if ssh goes through a jump
 * host. The caller frees it. */
char *ssh_direct_name(struct machine *m);

/* Forward a local port on 127.0.0.1 to @target, which is ADDRESS:PORT as seen from @m. *@ret is set
 * to the local address and port; the caller frees it. */
int ssh_forward(struct machine *m, const char *target, char **ret, struct err *err);

#endif
