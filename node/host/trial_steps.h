/* SPDX-License-Identifier: Apache-2.0 */
/* trial_steps - the steps of the test of whether this machine can run containers
 * (host_trial.h). Each returns 0, or a negative code with @err set. */
#ifndef WHERRY_NODE_HOST_TRIAL_STEPS_H
#define WHERRY_NODE_HOST_TRIAL_STEPS_H

struct err;
struct runtime;

/* The test of one optional feature of a node. */
struct host_trial_part {
    const char *what;    /* the name of the check; NULL ends the list */
    const char *success; /* the text shown on success; NULL if hostcheck.c reports the feature */
    const char *advice;  /* the advice shown on failure */
    bool (*is_installed)(void);
    int (*run)(struct runtime *rt, struct err *err);
};

extern const struct host_trial_part host_trial_parts[];

/* Move this process to a new network namespace, and set up a node's network there. If @netns is not
 * NULL, also connect the container whose network namespace is at that path. */
int trial_steps_connect(const char *netns, struct err *err);

/* Fail if the TUN device cannot be opened. The features that need the device are then not tested.
 */
int trial_steps_tun(struct err *err);

/* Import an image and run a container of it. Call this before testing the optional features. */
int trial_steps_container(struct runtime *rt, struct err *err);

#endif
