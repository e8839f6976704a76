/* SPDX-License-Identifier: Apache-2.0 */
/*
 * haproxy - this machine's HAProxy process: start it, talk to it, end it.
 *
 * It starts as root, reads its directory and takes its ports, then runs as the user "haproxy". It
 * has a cgroup of its own and outlives the daemon; the next daemon finds it by its socket. Commands
 * are those of HAProxy's management guide, section 9.3. Everything blocks; any thread.
 */
#ifndef WHERRY_NODE_NETWORK_INGRESS_HAPROXY_H
#define WHERRY_NODE_NETWORK_INGRESS_HAPROXY_H

#include "node/network/ingress/haproxy_config.h"

#include <sys/types.h>

struct runtime;

/* Return the path of the file @name in HAProxy's directory, or of the directory itself if @name is
 * "". The caller frees it. */
char *haproxy_path(const struct runtime *rt, const char *name);

/* Replace the file @name in HAProxy's directory with @data. */
int haproxy_write(const struct runtime *rt, const char *name, const struct buf *data,
                  struct err *err);

/* Append the file @name in HAProxy's directory to @out. Returns false if it cannot be read. */
bool haproxy_read(const struct runtime *rt, const char *name, struct buf *out);

/* True if the machine has the haproxy binary. */
bool haproxy_is_installed(void);

/* Return true if a start would now run another file than the one that process @pid runs. */
bool haproxy_is_other_program(pid_t pid);

/* Read the user, CPUs, limits and IPv6 support that the configuration depends on. */
struct haproxy_machine haproxy_machine(void);

/* Return the pid of the HAProxy process that serves now, or 0 if there is none. Returns a negative
 * code if a process exists but does not answer. */
pid_t haproxy_pid(const struct runtime *rt, struct err *err);

/* Check that HAProxy is installed and that ports 80 and 443 are free, and create its directory. */
int haproxy_prepare(const struct runtime *rt, struct err *err);

/* Start HAProxy with the files in its directory, and return the new pid. If @old is not 0, the new
 * process takes over the listening sockets of process @old, which exits after its last connection.
 * If the start fails, @old keeps serving. */
pid_t haproxy_start(const struct runtime *rt, pid_t old, struct err *err);

/* Make the process of the last start reachable, in case the daemon died during haproxy_start().
 * Call this only if haproxy_pid() finds none. */
void haproxy_finish_start(const struct runtime *rt);

/* End all HAProxy processes and remove the directory. Also succeeds if neither exists. */
int haproxy_remove(const struct runtime *rt, struct err *err);

/* Send @command to HAProxy and append the answer to @out. Returns ERR_NOTFOUND if HAProxy is not
 * running. */
int haproxy_ask(const struct runtime *rt, const char *command, struct buf *out, struct err *err);

/* Send the command formatted from @fmt, and fail unless the answer contains @expected. If @expected
 * is "", the answer must be an empty line. */
int haproxy_tell(const struct runtime *rt, const char *expected, struct err *err, const char *fmt,
                 ...) __attribute__((format(printf, 4, 5)));

/* Split @line in place at each @separator into at most @max fields. The last field gets the rest of
 * the line. Returns the number of fields. */
size_t haproxy_split(char *line, const char *separator, char **fields, size_t max);

#endif
