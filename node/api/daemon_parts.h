/* SPDX-License-Identifier: Apache-2.0 */
/*
 * daemon_parts - who calls.
 */
#ifndef WHERRY_NODE_API_DAEMON_PARTS_H
#define WHERRY_NODE_API_DAEMON_PARTS_H

#include "node/api/quota.h"

struct verbs_parts {
    struct callers *callers; /* those who call from elsewhere */
    struct quota quota;      /* of other members' calls */
    int backup_readers;      /* calls that list the files of backups now */
    int snapshot_readers;    /* calls that list the snapshots at a backup target now */
};

#endif
