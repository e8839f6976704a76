/* SPDX-License-Identifier: Apache-2.0 */
/*
 * add_restore - restore a cluster from an off-site backup onto the given machines, for 'machine add
 * --restore'.
 *
 * The cluster that the user is logged in to is never called: it is either the lost one, or the
 * production cluster during a test restore. A run that was cut off is finished by the next, which
 * finds the new cluster on the machines. Main thread.
 */
#ifndef WHERRY_CLI_MACHINE_ADD_RESTORE_H
#define WHERRY_CLI_MACHINE_ADD_RESTORE_H

#include "cli/backup/cluster_restore.h"
#include "cli/machine/enroll.h"

/* Prepare @a, which has no cluster yet. Release it also when this fails. */
int add_restore_open(struct cluster_access *a, struct cli *cli, const struct enroll_options *o,
                     struct err *err);

/* Restore the cluster of @request on the connected machines of @fleet, print their failures, and
 * start the services if all have joined. The names of the nodes are added to @request. */
int add_restore(struct fleet *fleet, struct cluster_access *a, const struct enroll_options *o,
                struct cluster_restore_request *request, struct err *err);

#endif
