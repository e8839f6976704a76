/* SPDX-License-Identifier: Apache-2.0 */
/*
 * api_replica_volumes - the reply of slot.list and the request of slot.act, which manage the
 * volumes that each replica has to itself (store/storage/slot_data.h).
 *
 * A slot is one replica's position in a service; it stays when its task is replaced. Its slot
 * volumes are its anonymous and per-replica volumes.
 *
 * The methods, as request -> reply:
 *
 *     slot.list  filter_request -> slot_list_reply
 *     slot.act   slot_act_request -> empty
 */
#ifndef WHERRY_CLUSTER_API_API_REPLICA_VOLUMES_H
#define WHERRY_CLUSTER_API_API_REPLICA_VOLUMES_H

#include "base/record/record.h"

/* One current slot volume. */
struct slot_volume_info {
    char *name;
    char *task; /* "app.db.1", or "app.agent@n2" for a global service */
    char *service FIELD(.scope = SCOPE_STACK); /* "app.db" */
    char *target; /* the mount point in the container, or the name of a per-replica volume */
    char *node;
    bool used;   /* the slot's tasks mount it */
    bool moving; /* a task on another node has yet to copy it */
} RECORD(slot_volume_info);

struct slot_list_reply {
    struct slot_volume_info *volumes;
    size_t volumes_n;
} RECORD(slot_list_reply);

struct slot_act_request {
    char *name; /* "app.db" or "app.db.1" */
    /* "recover" restarts tasks with their old volumes, "dismiss" keeps the current data and stops
     * reporting the old data as lost, and "renew" restarts tasks with new volumes. */
    char *action;
} RECORD(slot_act_request);

#endif
