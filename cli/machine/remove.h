/* SPDX-License-Identifier: Apache-2.0 */
/*
 * remove - remove machines from the cluster, and uninstall Wherry from them.
 */
#ifndef WHERRY_CLI_MACHINE_REMOVE_H
#define WHERRY_CLI_MACHINE_REMOVE_H

#include "cli/machine/cluster_access.h"

struct remove_options {
    struct fleet_options fleet;
    bool yes, force, keep_volumes;
};

/* Remove the @n machines, each a node's name or a host, after asking. Nothing is removed unless all
 * can be. Failures of machines are printed, and set the exit status. */
int remove_machines(struct cluster_access *a, const struct remove_options *o, char *const *names,
                    size_t n, struct err *err);

extern const struct command machine_rm;

#endif
