/* SPDX-License-Identifier: Apache-2.0 */
/*
 * add_restore - restore a cluster from an off-site backup onto the given machines, for 'machine
 * add
 * --restore'.
 *
 * The cluster that the user is logged in to is never called: it is either the lost cluster, or the
 * production cluster during a test restore. If the command is interrupted, running it again finds
 * the new cluster on the machines and finishes the restore. Main thread.
 */
#ifndef WHERRY_CLI_MACHINE_ADD_RESTORE_H
#define WHERRY_CLI_MACHINE_ADD_RESTORE_H

#include "cli/backup/cluster_restore.h"
#include "cli/machine/enroll.h"

/* Initialize @a without connecting to any cluster. The caller releases @a, even after a failure. */
int add_restore_open(struct cluster_access *a, struct cli *cli, const struct enroll_options *o,
                     struct err *err);

/* Restore the cluster that @request describes on the connected machines of @fleet, and print each
 * machine's failure. If all machines have joined, start the services. The names of the nodes are
 * added to @request. */
int add_restore(struct fleet *fleet, struct cluster_access *a, const struct enroll_options *o,
                struct cluster_restore_request *request, struct err *err);

#endif
