/* SPDX-License-Identifier: Apache-2.0 */
/*
 * port_check - whether a task listens on the TCP ports that its service publishes or routes to.
 *
 * It reads the listening sockets of the task's network namespace and makes no connection, so the
 * task notices nothing.
 */
#ifndef WHERRY_NODE_TASK_HEALTH_PORT_CHECK_H
#define WHERRY_NODE_TASK_HEALTH_PORT_CHECK_H

#include "store/model.h"

struct listener;
struct runtime;

enum {
    PORT_CHECK_MAX = 16, /* ports of one task; more are not checked */
};

struct port_check {
    char *netns;
    uint16_t ports[PORT_CHECK_MAX]; /* those of routes first */
    size_t ports_n;
    /* The result. */
    bool done;
    size_t open_n; /* of @ports */
    bool listens;  /* on any port */
    struct task_problem problem;
};

/* A check of a task of @spec in the namespace @netns, or NULL if there is nothing to check. Left
 * out are port ranges, which servers open on demand, and tasks that may forward ports in their own
 * firewall. Sites ask the task on @auth_ports for forward-auth. */
struct port_check *port_check_new(const struct spec *spec, const int64_t *auth_ports,
                                  size_t auth_ports_n, const char *netns);

/* Free it. NULL is fine. */
void port_check_free(struct port_check *ports);

/* Check container @id. The result is not @done if this kernel does not see its sockets, as in a
 * virtual machine. Blocks briefly; any thread. */
void port_check_run(struct port_check *ports, struct runtime *rt, const char *id);

/* True when something in the namespace @netns listens on a TCP port, and not only on localhost.
 * Blocks briefly; any thread. */
bool port_check_is_reachable(const char *netns);

/* Fill in the result from the task's TCP @listeners. Pure. */
void port_check_evaluate(struct port_check *ports, const struct listener *listeners, size_t n);

#endif
