/* SPDX-License-Identifier: Apache-2.0 */
/*
 * docker_run - the changes and lookups for standalone containers, which `docker run` creates.
 *
 * Such a container is a service of the stack SOLO_STACK, so it is placed, named and published like
 * any other. But it keeps its one task, and so its files, for as long as it and its node exist.
 * Between two runs, that task is TASK_WAITING and ready. The spec is changed in place, without
 * revisions.
 */
#ifndef WHERRY_STORE_SPEC_DOCKER_RUN_H
#define WHERRY_STORE_SPEC_DOCKER_RUN_H

#include "store/model.h"

struct store;

#define SOLO_PROJECT     "single containers"
#define SOLO_NETWORK     "bridge"         /* made at its first use */
#define SOLO_NODE_LABEL  "wherry.node"    /* names its node */
#define SOLO_NOT_STARTED "cannot start: " /* begins the message of such a task */

enum {
    SOLO_NAME_MAX = 200,
};

/* The comment on each action lists the fields that it reads from the change's spec. */
enum solo_action {
    SOLO_CREATE,  /* all; volumes that are missing are made */
    SOLO_START,   /* ports, with their numbers picked */
    SOLO_RESTART, /* the same, and solo.grace_ms */
    SOLO_STOP,    /* solo.grace_ms */
    SOLO_REMOVE,  /* solo.grace_ms; it must not run unless that is -1 */
    SOLO_RENAME,  /* solo.name */
    SOLO_CONNECT, /* one network */
    SOLO_DISCONNECT,
    SOLO_UPDATE, /* restart, limits, the options about memory, solo.given */
} WORDS(solo_action);

/* The result id is the service's. For a start or restart, it is the number of the requested run. */
struct change_solo_act {
    enum solo_action action;
    int64_t service_id;
    struct spec spec;
} RECORD(change_solo_act);

/* The service of the container @name. ERR_NOTFOUND. */
int docker_run_find(struct store *store, const char *name, struct service *ret_service);

/* Its task. ERR_NOTFOUND: it is not placed. */
int docker_run_task(struct store *store, int64_t service_id, struct task *ret_task);

/* True for the name of a volume that was made up for a container: 64 hexadecimal digits. */
bool docker_run_volume_is_anonymous(const char *name);

#endif
