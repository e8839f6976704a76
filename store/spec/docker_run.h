/* SPDX-License-Identifier: Apache-2.0 */
/*
 * docker_run - the changes and lookups for standalone containers, which `docker run` creates.
 *
 * Names here call such a container "solo". It is a service of the stack SOLO_STACK, so it is
 * placed, named and published like any other service. But it keeps its one task, and so its files,
 * for as long as the container and its node exist. Between two runs, that task is TASK_WAITING and
 * ready. The spec is changed in place, without revisions.
 */
#ifndef WHERRY_STORE_SPEC_DOCKER_RUN_H
#define WHERRY_STORE_SPEC_DOCKER_RUN_H

#include "store/model.h"

struct store;

#define SOLO_PROJECT     "single containers" /* the project name of the stack SOLO_STACK */
#define SOLO_NETWORK     "bridge"            /* the default network, created on first use */
#define SOLO_NODE_LABEL  "wherry.node"       /* the label that names the container's node */
#define SOLO_NOT_STARTED "cannot start: " /* the prefix of a task's message if its start failed */

enum {
    SOLO_NAME_MAX = 200,
};

/* The comment on each action lists the fields that it reads from the change's spec. */
enum solo_action {
    SOLO_CREATE,     /* all fields; missing volumes are created */
    SOLO_START,      /* ports, whose published numbers must already be chosen */
    SOLO_RESTART,    /* ports as for SOLO_START, and solo.grace_ms */
    SOLO_STOP,       /* solo.grace_ms */
    SOLO_REMOVE,     /* solo.grace_ms; the container must be stopped unless that is -1 */
    SOLO_RENAME,     /* solo.name */
    SOLO_CONNECT,    /* networks, with one entry */
    SOLO_DISCONNECT, /* networks, with one entry */
    SOLO_UPDATE,     /* restart, limits, the options about memory, solo.given */
} WORDS(solo_action);

/* Perform @action on a standalone container. The change's result ID is the service's ID. For a
 * start or restart, it is the number of the requested run instead. */
struct change_solo_act {
    enum solo_action action;
    int64_t service_id;
    struct spec spec;
} RECORD(change_solo_act);

/* Get the service of the container @name. Returns ERR_NOTFOUND if there is no such container. */
int docker_run_find(struct store *store, const char *name, struct service *ret_service);

/* Get the task of the container whose service is @service_id. Returns ERR_NOTFOUND if the container
 * has not been placed on a node. */
int docker_run_task(struct store *store, int64_t service_id, struct task *ret_task);

/* Return true if @name is the generated name of a container's anonymous volume: 64 hexadecimal
 * digits. */
bool docker_run_volume_is_anonymous(const char *name);

#endif
