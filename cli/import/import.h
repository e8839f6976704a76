/* SPDX-License-Identifier: Apache-2.0 */
/*
 * import - take over a Compose project or a Swarm's stack from this machine's Docker.
 *
 * import_plan() compares Docker, the Compose file and the cluster, and changes nothing.
 * import_cutover() carries its plan out. Docker's services are stopped, and nothing of Docker's is
 * removed. Blocking; one thread.
 */
#ifndef WHERRY_CLI_IMPORT_IMPORT_H
#define WHERRY_CLI_IMPORT_IMPORT_H

#include "cli/compose/compose.h"
#include "cli/import/docker_inventory.h"

struct cli;

/* A line of the list of what can be imported. */
struct import_offer {
    char *name;
    char *kind;      /* "compose" or "swarm" */
    int64_t running; /* containers on this machine */
} RECORD(import_offer);

enum import_kind {
    IMPORT_IMAGE,
    IMPORT_VOLUME,
    IMPORT_NETWORK,
    IMPORT_CONFIG,
    IMPORT_SECRET,
    IMPORT_SERVICE,
} WORDS(import_kind);

struct import_item {
    enum import_kind kind;
    char *name;   /* in the cluster */
    char *source; /* an image's id, "" if it is pulled; a volume's folder */
    int64_t size_bytes;
    int64_t away_ms; /* estimated downtime of a service, or a volume's share of it */
    bool replaces;   /* the cluster has a volume of that name */
} RECORD(import_item);

struct import_plan {
    struct import_item *items;
    size_t items_n;
    char **notes; /* good to know */
    size_t notes_n;
    char **losses; /* what would be different or missing afterwards */
    size_t losses_n;
} RECORD(import_plan);

struct import {
    struct cli *cli;
    const char *name; /* in Docker */
    bool swarm;
    struct docker docker;
    struct compose_project project;
    struct import_plan plan;
};

/* Add a line to the plan's losses if @loss, else to its notes. Duplicates are dropped. */
void import_remark(struct import *import, bool loss, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));

/* Fill in the plan from the other fields. Fails for what makes the import impossible. */
int import_plan(struct import *import, struct err *err);

/* Copy all that can be copied while Docker serves, stop it, copy the volumes, and run the command
 * @deploy. After a failure or an interruption the stack is removed and Docker serves again. */
int import_cutover(struct import *import, const char *const *deploy, struct err *err);

#endif
