/* SPDX-License-Identifier: Apache-2.0 */
/*
 * api_storage - the API methods about volumes and directories of the whole cluster.
 *
 *     volume.locate        list the volumes in the cluster's state, and their homes; asks no node
 *                          volume_request -> volume_locate_reply
 *     volume.start_empty   let tasks start without the data that a volume or host path has held
 *                          start_empty_request -> start_empty_reply
 *     storage.check        make the nodes check now whether a directory that a stack's tasks mount
 *                          has been replaced
 *                          name_request -> empty
 *     storage.survey       return what `wherry plan` needs to know about one node's disk
 *                          survey_request -> survey_reply
 *
 * The "home" of a volume is the node that holds its data.
 */
#ifndef WHERRY_CLUSTER_API_API_STORAGE_H
#define WHERRY_CLUSTER_API_API_STORAGE_H

#include "cluster/api/api_standalone.h"

struct volume_locate_reply {
    /* Sizes and users are not filled in. The status is set only if the volume's home is not up. */
    struct volume_info *volumes;
    size_t volumes_n;
    char **nodes; /* the nodes that are up and can have volumes */
    size_t nodes_n;
    /* If the request names a volume that belongs to one replica (store/storage/datasets.h),
     * this is that replica's current volume. It is kept out of @volumes for safety: a client that
     * does not find the copy that it wants to delete may delete an entry of @volumes instead. */
    struct volume_info *slot_volumes;
    size_t slot_volumes_n;
} RECORD(volume_locate_reply);

struct start_empty_request {
    char *node; /* "": the node on which tasks wait for the data, or else the data's home */
    char *name; /* a volume's name, or an absolute host path */
} RECORD(start_empty_request);

struct start_empty_reply {
    char *name;
    char *node;
    char *path; /* "" if the data's node has left the cluster */
} RECORD(start_empty_reply);

/* Values of plan_item.action that say whether a stack survives the loss of any one node. A plan has
 * one of the first three, and may also have PLAN_ADVICE items. The item's detail is a whole
 * sentence. */
#define PLAN_SURVIVES  "survives"
#define PLAN_AT_RISK   "at-risk"
#define PLAN_UNCHECKED "unchecked"
#define PLAN_ADVICE    "advice"

/* More values of plan_item.action. A PLAN_BACKUP item says how a volume or path is backed up
 * off-site. A PLAN_BACKUP_RISK item warns, in a whole sentence, that a backup may not restore. */
#define PLAN_BACKUP      "backup"
#define PLAN_BACKUP_RISK "backup-risk"
/* A deploy backs the volume up first, or a rollback restores it (store/deploy/deploy_backup.h). */
#define PLAN_SAVE    "save"
#define PLAN_RESTORE "restore"

struct survey_request {
    char **images; /* names, or "NAME@DIGEST" */
    size_t images_n;
    char **volumes; /* the names of ordinary volumes whose sizes are to be measured */
    size_t volumes_n;
    char *layers_of;    /* the stack whose tasks' writable layers are to be checked; "*": all */
    char **directories; /* volumes with project files, which are to be compared with those */
    size_t directories_n;
} RECORD(survey_request);

struct surveyed_image {
    char *name;     /* the name as given in the request */
    char **volumes; /* its VOLUMEs */
    size_t volumes_n;
} RECORD(surveyed_image);

struct surveyed_volume {
    char *name;
    int64_t used_bytes; /* an underestimate if the volume has very many files */
} RECORD(surveyed_volume);

/* Images and volumes that the node does not have are left out. */
struct survey_reply {
    int64_t free_bytes; /* the free space on the file system that holds volumes */
    char *no_copies;    /* why the node cannot hold copies of replicated volumes; "": it can */
    struct surveyed_image *images;
    size_t images_n;
    struct surveyed_volume *volumes;
    size_t volumes_n;
    bool reflinks; /* the file system has reflinks, so volumes can have snapshots */
    struct task_layer *layers;
    size_t layers_n;
    char **unchanged; /* those of the request's directories that have only the deployed files */
    size_t unchanged_n;
} RECORD(survey_reply);

#endif
