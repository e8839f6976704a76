/* SPDX-License-Identifier: Apache-2.0 */
/*
 * diagnose_files - report tasks that run on a different node from the one that has their
 * changes to a project file (store/storage/written_file.h). That happens when the first
 * write comes after the task was moved: as it shuts down, or just before its node fails. Pure.
 *
 * A project file is a file beside the Compose file that a service mounts. Its "home" is the node
 * that has the changed copy.
 */
#ifndef WHERRY_NODE_MONITOR_STATUS_DIAGNOSE_FILES_H
#define WHERRY_NODE_MONITOR_STATUS_DIAGNOSE_FILES_H

#include "node/monitor/status/diagnose.h"

/* Add at most one finding about @service to @to. @view is a snapshot of the cluster's state, and
 * @index looks up its storage records. The finding appears until the task has returned to the
 * file's home, or the user gives up the changes with `wherry volume abandon`. */
void diagnose_files(const struct view *view, const struct data_index *index,
                    const struct service *service, struct health_reply *to);

#endif
