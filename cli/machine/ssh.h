/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ssh - run commands as root on a machine, through the system's ssh and the machine's sudo.
 *
 * Each machine is logged in to once; all steps share that connection. Host keys, passphrases and
 * jump hosts are ssh's business. A password for sudo is asked for and kept in memory only.
 */
#ifndef WHERRY_CLI_MACHINE_SSH_H
#define WHERRY_CLI_MACHINE_SSH_H

#include "cli/machine/parallel_fleet.h"

/* ERR_INVALID unless @host is [USER@]HOST[:PORT], which ssh cannot take for an option. */
int ssh_check_host(const char *host, struct err *err);

/* Log in to the machines that are not connected, and probe them. On a terminal, those that have
 * questions ask them one after the other. Main thread. */
void ssh_connect(struct fleet *fleet);

/* Close the connection. The next step logs in again, and asks no questions. */
void ssh_disconnect(struct machine *m);

/* Inspect the machine again, and replace m->facts. Fails with ERR_UNSUPPORTED if it does not run
 * Linux. */
int ssh_probe(struct machine *m, struct err *err);

/* Run a step of the built-in script remote.sh on @m. @step is a NULL-terminated list of the step's
 * name and its arguments. */
int ssh_step(struct machine *m, const char *const *step, struct err *err);

/* The same with @file as its input, and its result added to @out. Both may be NULL. */
int ssh_exchange(struct machine *m, const char *const *step, const char *file, struct buf *out,
                 struct err *err);

/* Run @step with the @len bytes at @data as its input. */
int ssh_send(struct machine *m, const char *const *step, const void *data, size_t len,
             struct err *err);

/* The name or address that ssh connects to, or NULL if it goes through another host. The caller
 * frees it. */
char *ssh_direct_name(struct machine *m);

/* Forward a port of 127.0.0.1 to @target, which is ADDRESS:PORT as @m sees it. *@ret is the local
 * end, which the caller frees. */
int ssh_forward(struct machine *m, const char *target, char **ret, struct err *err);

#endif
