/* SPDX-License-Identifier: Apache-2.0 */
/*
 * daemon_parts - backups.
 */
#ifndef WHERRY_NODE_BACKUP_STATE_DAEMON_PARTS_H
#define WHERRY_NODE_BACKUP_STATE_DAEMON_PARTS_H

struct backup_parts {
    struct backups *backups;
    struct backup_schedule *schedule;        /* it writes backups by itself; NULL of a witness */
    struct offsite *offsite;                 /* NULL while there is no target */
    struct offsite_repository *repositories; /* that are open: a list */
};

#endif
