/* SPDX-License-Identifier: Apache-2.0 */
/*
 * remove - remove machines from the cluster, and uninstall Wherry from them.
 */
#ifndef WHERRY_CLI_MACHINE_REMOVE_H
#define WHERRY_CLI_MACHINE_REMOVE_H

#include "cli/machine/cluster_access.h"

struct remove_options {
    struct fleet_options fleet;
    /* @yes skips the confirmation. @force removes a machine even if it or its cluster is
     * unreachable. @keep_volumes leaves volumes and backups on its disk. */
    bool yes, force, keep_volumes;
};

/* Ask for confirmation, and remove the @n machines in @names, each given as a node name or an ssh
 * host. Nothing is removed unless all machines can be removed. A machine's failure is printed, and
 * sets the exit status. */
int remove_machines(struct cluster_access *a, const struct remove_options *o, char *const *names,
                    size_t n, struct err *err);

extern const struct command machine_rm;

#endif
