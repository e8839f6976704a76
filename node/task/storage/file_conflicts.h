/* SPDX-License-Identifier: Apache-2.0 */
/*
 * file_conflicts - merge a deploy's files into a volume while its writers are stopped.
 *
 * A "conflict" is a file that both a program and the deploy have changed. The program's version is
 * kept as NAME.kept-N, which would miss its later writes. So volume_files_update() refuses such a
 * merge, and its caller passes the error here. This module then stops the tasks that can write to
 * the volume (volume_hold.h), merges, and lets them start again. New tasks that mount
 * the volume wait in conflict_gate meanwhile, and so their deploy does.
 *
 * After a failure the tasks start again too, and are left alone for a time that doubles with each
 * failure. Nothing is stored: a restarted daemon meets the conflict again. Loop thread.
 */
#ifndef WHERRY_NODE_TASK_STORAGE_FILE_CONFLICTS_H
#define WHERRY_NODE_TASK_STORAGE_FILE_CONFLICTS_H

struct daemon;
struct err;

/* Return true if @err is a conflict from volume_files_update(), and its merge is now under way. If
 * that merge has failed too recently for another try, replace @err with the cause. */
bool file_conflicts_resolve(struct daemon *d, struct err *err);

#endif
