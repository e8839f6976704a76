/* SPDX-License-Identifier: Apache-2.0 */
/*
 * api_cluster_restore - records of the API methods that bring a whole cluster back from an off-site
 * backup (store/offsite/restored_cluster.h).
 *
 *     offsite.cluster_restore   on a machine that is in no cluster: it becomes the first node
 *                               cluster_restore_request -> cluster_restore_info
 *     offsite.cluster_start     once the other nodes have joined: restore the data, start the tasks
 *                               empty -> empty
 *     offsite.cluster_status    how far that is
 *                               empty -> cluster_restore_info
 */
#ifndef WHERRY_CLUSTER_API_API_CLUSTER_RESTORE_H
#define WHERRY_CLUSTER_API_API_CLUSTER_RESTORE_H

#include "base/offsite/offsite_access.h"

struct cluster_restore_request {
    struct offsite_access access;
    int64_t at_ms;  /* use the newest backups that are not later; 0: the newest */
    char *snapshot; /* the start of the ID of the state's backup; "": by time */
    char *cluster;  /* the start of a UUID; "": the cluster that was backed up last */
    char **nodes;   /* the names of all new nodes but witnesses; none: they are not known yet */
    size_t nodes_n;
    bool alone; /* no other node will join, whatever @nodes says */
    bool dry_run;
    bool keep_tokens; /* the clients' tokens go on working, so the cluster keeps its CA too */
} RECORD(cluster_restore_request);

struct cluster_restore_item {
    char *kind; /* "volume", "file" or "image" */
    char *name;
    int64_t backup_ms;
    char *method; /* of the backup */
    int64_t bytes;
    char *phase;
    char *node; /* that restores it; "": none yet */
    int64_t percent;
    bool waits;   /* until a user starts a service or adds a node */
    char *status; /* what it is doing, for people */
    char *note;
    char *error;   /* of the last try */
    bool survived; /* @node still had it, so the backup was not used */
    char *kept;    /* the volume on @node that has the files which the backup replaced */
} RECORD(cluster_restore_item);

struct cluster_restore_info {
    char *cluster; /* the new UUID; "" after a dry run */
    char *from;    /* the UUID of the cluster that was backed up */
    char *url;
    int64_t backup_ms; /* of the state */
    bool held;         /* nothing starts until offsite.cluster_start */
    int64_t stacks;
    int64_t services;
    struct cluster_restore_item *items;
    size_t items_n;
    char **notes; /* sentences for the user */
    size_t notes_n;
    /* Only from offsite.cluster_restore: where other nodes join, and a token for a day. */
    char *address;
    char *join_token;
    char *awaited; /* the nodes that have yet to report what data they still have: "b, c" */
} RECORD(cluster_restore_info);

#endif
