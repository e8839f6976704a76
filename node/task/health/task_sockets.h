/* SPDX-License-Identifier: Apache-2.0 */
/*
 * task_sockets - finds out where a container listens, without connecting to it.
 *
 * A port is "declared" if the service publishes, routes or exposes it, or if the image exposes it.
 * A port is "open" if it has a TCP or UDP listener on an address other than loopback. Undeclared
 * ports do not count if the kernel may have chosen them, or if other containers or the host use the
 * same network namespace.
 */
#ifndef WHERRY_NODE_TASK_HEALTH_TASK_SOCKETS_H
#define WHERRY_NODE_TASK_HEALTH_TASK_SOCKETS_H

#include "store/model.h"

struct agent_view;
struct runtime;

enum {
    TASK_SOCKETS_PORTS_MAX = 16,
};

struct task_sockets {
    /* The question. */
    char *named;        /* the ports that the service declares, as in port_list.h */
    bool is_shared;     /* its network namespace has the sockets of others too */
    bool wants_details; /* if no port is open, fill in the last three fields too */

    /* The answer. */
    bool is_visible;     /* false for a container with a kernel of its own */
    char *open;          /* a port list of the lowest open ports; NULL if there are none */
    bool image_exposes;  /* its image declares a port */
    bool listens_inside; /* it listens on loopback or on a Unix socket */
    bool runs_script;    /* its main process is a shell */
};

/* Return the question about the task of @a. Loop thread. */
struct task_sockets *task_sockets_new(const struct agent_view *a, bool wants_details);

/* Free @sockets, which may be NULL. */
void task_sockets_free(struct task_sockets *sockets);

/* Answer the question in @sockets for the running container @id. Blocks briefly; any thread. */
void task_sockets_read(struct task_sockets *sockets, struct runtime *rt, const char *id);

#endif
