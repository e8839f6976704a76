/* SPDX-License-Identifier: Apache-2.0 */
/*
 * api_storage - the API methods about volumes and directories of the whole cluster.
 *
 *     volume.locate        the volumes in the state, with their homes; no node is asked
 *                          volume_request -> volume_locate_reply
 *     volume.start_empty   let tasks start without the data that a volume or host path has held
 *                          start_empty_request -> start_empty_reply
 *     storage.check        have nodes look now for directories replaced under a stack's tasks
 *                          name_request -> empty
 *     storage.survey       what a plan needs to know of one node's disk
 *                          survey_request -> survey_reply
 *
 * The "home" of a volume is the node that holds its data.
 */
#ifndef WHERRY_CLUSTER_API_API_STORAGE_H
#define WHERRY_CLUSTER_API_API_STORAGE_H

#include "cluster/api/api_standalone.h"

struct volume_locate_reply {
    struct volume_info *volumes; /* without sizes and users; no status while the home is up */
    size_t volumes_n;
    char **nodes; /* that are up and can have volumes */
    size_t nodes_n;
    /* The current volume of a slot, if the request's name means one (store/storage/dataset.h). It
     * is not among @volumes, because a client may delete those in place of a copy that it did not
     * find. */
    struct volume_info *slot_volumes;
    size_t slot_volumes_n;
} RECORD(volume_locate_reply);

struct start_empty_request {
    char *node; /* "": where tasks wait for it, or its home */
    char *name; /* of a volume, or an absolute path */
} RECORD(start_empty_request);

struct start_empty_reply {
    char *name;
    char *node;
    char *path; /* "": its node has left the cluster */
} RECORD(start_empty_reply);

/* Actions of a stack's plan that say whether it survives the loss of any one node. It has one of
 * the first three, and may have advice. The detail is a whole sentence. */
#define PLAN_SURVIVES  "survives"
#define PLAN_AT_RISK   "at-risk"
#define PLAN_UNCHECKED "unchecked"
#define PLAN_ADVICE    "advice"

/* What off-site backups do with some storage; and a sentence about one that may not restore. */
#define PLAN_BACKUP      "backup"
#define PLAN_BACKUP_RISK "backup-risk"

struct survey_request {
    char **images; /* names, or "NAME@DIGEST" */
    size_t images_n;
    char **volumes; /* ordinary ones, to be measured */
    size_t volumes_n;
} RECORD(survey_request);

struct surveyed_image {
    char *name;     /* as it was asked for */
    char **volumes; /* its VOLUMEs */
    size_t volumes_n;
} RECORD(surveyed_image);

struct surveyed_volume {
    char *name;
    int64_t used_bytes; /* too little if it has very many files */
} RECORD(surveyed_volume);

/* Images and volumes that the node does not have are left out. */
struct survey_reply {
    int64_t free_bytes; /* where volumes are kept */
    char *no_copies;    /* why it cannot hold copies of replicated volumes; "": it can */
    struct surveyed_image *images;
    size_t images_n;
    struct surveyed_volume *volumes;
    size_t volumes_n;
    bool reflinks; /* its volumes can have snapshots */
} RECORD(survey_reply);

#endif
