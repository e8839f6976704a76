/* SPDX-License-Identifier: Apache-2.0 */
/*
 * api_cluster_restore - records of the API methods that bring a whole cluster back from an off-site
 * backup (store/offsite/restored_cluster.h).
 *
 *     offsite.cluster_restore   make this machine, which is in no cluster, the first node
 *                               cluster_restore_request -> cluster_restore_info
 *     offsite.cluster_start     once the other nodes have joined: restore the data, start the tasks
 *                               empty -> empty
 *     offsite.cluster_status    return the progress of the restore
 *                               empty -> cluster_restore_info
 */
#ifndef WHERRY_CLUSTER_API_API_CLUSTER_RESTORE_H
#define WHERRY_CLUSTER_API_API_CLUSTER_RESTORE_H

#include "base/offsite/offsite_access.h"

struct cluster_restore_request {
    struct offsite_access access; /* where the backups are, and the keys to read them */
    int64_t at_ms;                /* use the newest backups up to this time; 0: no limit */
    char *snapshot; /* an ID prefix of the backup of the cluster's state; "": choose by @at_ms */
    char *cluster; /* a prefix of the old cluster's UUID; "": the cluster that was backed up last */
    /* The names of all new nodes, except witnesses (nodes that only vote). Empty if the names are
     * not known yet. */
    char **nodes;
    size_t nodes_n;
    bool alone; /* no other node will join, whatever @nodes says */
    bool dry_run;
    bool keep_tokens; /* keep the old client tokens valid, and therefore keep the old CA too */
} RECORD(cluster_restore_request);

/* The progress of one volume, file or image. */
struct cluster_restore_item {
    char *kind; /* "volume", "file" or "image" */
    char *name;
    int64_t backup_ms;
    char *method; /* how the backup was made: "snapshot", "dump", "stop" or "live" */
    int64_t bytes;
    char *phase; /* as in struct restore_info */
    char *node;  /* the node that restores the item; "": none yet */
    int64_t percent;
    bool waits;   /* the restore waits until a user starts a service or adds a node */
    char *status; /* what the restore is doing, as text for the user */
    char *note;
    char *error;   /* the error of the last attempt */
    bool survived; /* @node still had the data, so the backup was not used */
    char *kept;    /* the volume on @node that has the files which the backup replaced */
} RECORD(cluster_restore_item);

struct cluster_restore_info {
    char *cluster; /* the new UUID; "" after a dry run */
    char *from;    /* the UUID of the cluster that was backed up */
    char *url;
    int64_t backup_ms; /* when the cluster's state was backed up */
    bool held;         /* nothing starts until offsite.cluster_start */
    int64_t stacks;
    int64_t services;
    struct cluster_restore_item *items;
    size_t items_n;
    char **notes; /* sentences for the user */
    size_t notes_n;
    /* The address at which other nodes join, and a join token that is valid for a day. Only
     * offsite.cluster_restore returns these two. */
    char *address;
    char *join_token;
    char *awaited; /* the nodes that have yet to report what data they still have: "b, c" */
} RECORD(cluster_restore_info);

#endif
