/* SPDX-License-Identifier: Apache-2.0 */
/*
 * import - take over a Compose project or a Swarm's stack from this machine's Docker.
 *
 * import_plan() compares Docker, the Compose file and the cluster, and changes nothing.
 * import_cutover() carries the plan out. It stops the services in Docker, but removes nothing from
 * Docker. Blocking; one thread.
 */
#ifndef WHERRY_CLI_IMPORT_IMPORT_H
#define WHERRY_CLI_IMPORT_IMPORT_H

#include "cli/compose/compose.h"
#include "cli/import/docker_inventory.h"

struct cli;

/* A project or stack that can be imported, as `wherry import` lists it. */
struct import_offer {
    char *name;
    char *kind;      /* "compose" or "swarm" */
    int64_t running; /* the number of its running containers on this machine */
} RECORD(import_offer);

enum import_kind {
    IMPORT_IMAGE,
    IMPORT_VOLUME,
    IMPORT_NETWORK,
    IMPORT_CONFIG,
    IMPORT_SECRET,
    IMPORT_SERVICE,
} WORDS(import_kind);

/* One object that the import copies or creates. */
struct import_item {
    enum import_kind kind;
    char *name;         /* the name that the object gets in the cluster */
    char *source;       /* a volume's directory, or an image's id (empty if the image is pulled) */
    int64_t size_bytes; /* the size of a volume, image, config or secret */
    int64_t away_ms;    /* the estimated downtime of a service, or the time to copy a volume */
    bool replaces;      /* the import would overwrite the cluster's volume of the same name */
} RECORD(import_item);

struct import_plan {
    struct import_item *items;
    size_t items_n;
    char **notes; /* remarks for the user that do not block the import */
    size_t notes_n;
    char **losses; /* what would be different or missing afterwards */
    size_t losses_n;
} RECORD(import_plan);

struct import {
    struct cli *cli;
    const char *name; /* the name of the project or stack in Docker */
    bool swarm;       /* true for a Swarm stack, false for a Compose project */
    struct docker docker;
    struct compose_project project;
    struct import_plan plan;
};

/* Add a line to the plan's losses if @loss, else to its notes. Duplicates are dropped. */
void import_remark(struct import *import, bool loss, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));

/* Fail unless the cluster answers that it has no services of the stack. */
int import_check_absent(struct import *import, struct err *err);

/* Fill in import->plan from the other fields of @import. Returns an error if something makes the
 * import impossible. */
int import_plan(struct import *import, struct err *err);

/* Carry out the plan: copy everything except the volumes while the services still run in Docker,
 * turn off their restart policies, stop them, copy the volumes, and run the command @deploy. After
 * a failure or an interruption, the stack is removed from the cluster and the services are started
 * in Docker again, with their policies. They stay stopped if the stack cannot be removed. */
int import_cutover(struct import *import, const char *const *deploy, struct err *err);

#endif
