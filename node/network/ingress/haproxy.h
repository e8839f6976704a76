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

/* The path of @name in HAProxy's directory; "" is the directory. Free it. */
char *haproxy_path(const struct runtime *rt, const char *name);

/* Replace the file @name of that directory. */
int haproxy_write(const struct runtime *rt, const char *name, const struct buf *data,
                  struct err *err);

/* Append that file to @out. False: it cannot be read. */
bool haproxy_read(const struct runtime *rt, const char *name, struct buf *out);

/* True if the machine has the haproxy binary. */
bool haproxy_is_installed(void);

/* Read the user, CPUs, limits and IPv6 support that the configuration depends on. */
struct haproxy_machine haproxy_machine(void);

/* The process that serves now; 0: none; an error when there is one that does not answer. */
pid_t haproxy_pid(const struct runtime *rt, struct err *err);

/* Check that it is installed and that its ports are free, and make its directory. */
int haproxy_prepare(const struct runtime *rt, struct err *err);

/* Start a process with the files of the directory. It takes the sockets of @old, unless that is 0,
 * which ends after its last connection. On failure @old serves on. Returns the new pid. */
pid_t haproxy_start(const struct runtime *rt, pid_t old, struct err *err);

/* End all its processes and remove the directory. Fine when there is nothing. */
int haproxy_remove(const struct runtime *rt, struct err *err);

/* Send @command and append the answer to @out. ERR_NOTFOUND: it does not run. */
int haproxy_ask(const struct runtime *rt, const char *command, struct buf *out, struct err *err);

/* Send a command, whose answer must contain @expected; "": it must be an empty line. */
int haproxy_tell(const struct runtime *rt, const char *expected, struct err *err, const char *fmt,
                 ...) __attribute__((format(printf, 4, 5)));

/* Cut @line at each @separator into at most @max fields; the last has the rest. Returns how many.
 */
size_t haproxy_split(char *line, const char *separator, char **fields, size_t max);

#endif
