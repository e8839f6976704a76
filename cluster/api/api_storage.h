/* SPDX-License-Identifier: Apache-2.0 */
/*
 * api_storage - the API methods about volumes and directories of the whole cluster.
 *
 *     volume.locate        the volumes in the state, with their homes; no node is asked
 *     volume.start_empty   let tasks start without the data that a volume or host path has held
 *     storage.check        have nodes look now for directories replaced under a stack's tasks
 */
#ifndef WHERRY_CLUSTER_API_API_STORAGE_H
#define WHERRY_CLUSTER_API_API_STORAGE_H

#include "cluster/api/api_standalone.h"

struct volume_locate_reply {
    struct volume_info *volumes; /* without sizes and users; no status while the home is up */
    size_t volumes_n;
    char **nodes; /* that are up and can have volumes */
    size_t nodes_n;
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

#endif
