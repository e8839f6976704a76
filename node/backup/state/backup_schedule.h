/* SPDX-License-Identifier: Apache-2.0 */
/*
 * backup_schedule - this member writes backups by itself, as the cluster's policy says.
 *
 *     WAIT ──it is due──► LOOK at the files there are ──the state has changed──► COPY ──► WRITE
 *      ▲                    │                                                              │
 *      └────────────────────┴──────────────────────────────────────────────────────────────┘
 *
 * From its own copy of the state, so that a member that is cut off does it too. A state that is in
 * the newest backup is not written again. What fails is tried again, later and later
 * (backup_rules.h), and is in the member's row meanwhile: events, `status` and metrics say so.
 *
 * Loop thread.
 */
#ifndef WHERRY_NODE_BACKUP_STATE_BACKUP_SCHEDULE_H
#define WHERRY_NODE_BACKUP_STATE_BACKUP_SCHEDULE_H

#include "store/model.h"

struct backup_schedule;
struct buf;
struct daemon;

/* What holds for @cluster, with defaults for what was never set; the folder stays "" for that of
 * the data. Borrows from @cluster. */
struct backup_policy backup_policy_of(const struct cluster *cluster);

/* Begin to look now and then. */
void backup_schedule_start(struct daemon *d);

/* Where this member's backups are. Free it. */
char *backup_schedule_folder(const struct daemon *d);

/* Why there is no new backup though one was due; "": there is, or none was. */
const char *backup_schedule_error(const struct daemon *d);

/* When there last was a backup of all there was; 0: none yet; -1: this member writes none. */
int64_t backup_schedule_last_ms(const struct daemon *d);

/* Append a line for each member that has no new backup. */
void backup_schedule_explain(struct daemon *d, struct buf *out);

#endif
