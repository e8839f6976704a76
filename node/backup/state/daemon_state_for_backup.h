/* SPDX-License-Identifier: Apache-2.0 */
/*
 * daemon_state_for_backup - the daemon's state for backups.
 */
#ifndef WHERRY_NODE_BACKUP_STATE_DAEMON_STATE_FOR_BACKUP_H
#define WHERRY_NODE_BACKUP_STATE_DAEMON_STATE_FOR_BACKUP_H

struct backup_parts {
    /* Copies of the cluster state that clients are downloading (backup.h). */
    struct backups *backups;
    struct backup_schedule *schedule; /* writes scheduled backups; NULL on a node that only votes */
    struct offsite *offsite; /* runs off-site backups; NULL while there is no backup target */
    struct offsite_repository *repositories; /* a linked list of the open backup repositories */
};

#endif
