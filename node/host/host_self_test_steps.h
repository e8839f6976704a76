/* SPDX-License-Identifier: Apache-2.0 */
/* host_self_test_steps - the steps of the test of whether this machine can run containers
 * (host_self_test.h). Each returns 0, or a negative code with @err set. */
#ifndef WHERRY_NODE_HOST_HOST_SELF_TEST_STEPS_H
#define WHERRY_NODE_HOST_HOST_SELF_TEST_STEPS_H

#include <stdbool.h>

struct err;
struct runtime;

/* An optional part of a node. */
struct host_trial_part {
    const char *what;    /* NULL ends the list */
    const char *success; /* what was done; NULL: hostcheck.c has a line for it */
    const char *advice;  /* for a failure */
    bool (*is_installed)(void);
    int (*run)(struct runtime *rt, struct err *err);
};

extern const struct host_trial_part host_trial_parts[];

/* Move this process to a new network namespace, and set up a node's network there. With the path
 * @netns, the container of that namespace is connected to it. */
int host_trial_connect(const char *netns, struct err *err);

/* Fail if the TUN device cannot be opened. The parts that need it are then not tried. */
int host_trial_tun(struct err *err);

/* Import an image and run a container of it. This comes before the optional parts. */
int host_trial_container(struct runtime *rt, struct err *err);

#endif
