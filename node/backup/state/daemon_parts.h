/* SPDX-License-Identifier: Apache-2.0 */
/*
 * daemon_parts - the daemon's state for backups.
 */
#ifndef WHERRY_NODE_BACKUP_STATE_DAEMON_PARTS_H
#define WHERRY_NODE_BACKUP_STATE_DAEMON_PARTS_H

struct backup_parts {
    struct backups *backups;
    struct backup_schedule *schedule;        /* writes scheduled backups; NULL on a witness */
    struct offsite *offsite;                 /* NULL while there is no target */
    struct offsite_repository *repositories; /* a list of the open ones */
};

#endif
