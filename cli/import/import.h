/* SPDX-License-Identifier: Apache-2.0 */
/*
 * import - take over Compose projects and Swarm stacks from this machine's Docker, as one plan.
 *
 *     check      import_plan() and deploy_trial_run() find all that can refuse, and change nothing
 *     cut over   import_cutover() stops the services in Docker, and starts them in the cluster
 *     verify     it then asks what answered before (answers.h), and otherwise rolls back
 *
 * Docker keeps its containers, images and volumes. Blocking; one thread.
 */
#ifndef WHERRY_CLI_IMPORT_IMPORT_H
#define WHERRY_CLI_IMPORT_IMPORT_H

#include "cli/compose/compose.h"
#include "cli/import/docker.h"
#include "cli/import/import_command.h"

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
    char *stack;        /* of a service */
    char *container;    /* if not empty, the volume's @source is a directory in this container */
    char *subnet;       /* of a network that keeps its IPv4 subnet */
    char *subnet6;      /* of a network that keeps its IPv6 subnet */
    bool unhealthy;     /* the service fails in Docker too, so the import does not wait for it */
} RECORD(import_item);

struct import_plan {
    struct import_item *items;
    size_t items_n;
    char **notes; /* remarks for the user that do not block the import */
    size_t notes_n;
    char **losses; /* what would be different or missing afterwards */
    size_t losses_n;
    char **removed_networks; /* Docker's networks whose subnets the cluster takes over */
    size_t removed_networks_n;
} RECORD(import_plan);

/* One of the projects and stacks that are imported together. */
struct import_project {
    const char *name; /* its name in Docker */
    bool swarm;       /* true for a Swarm stack, false for a Compose project */
    char **files;
    size_t files_n;
    char **env_files;
    size_t env_files_n;
    struct compose_project compose;
    struct step deploy; /* the command that deploys it, and does not wait */
};

struct import {
    struct cli *cli;
    struct docker docker;
    struct import_project *projects; /* import_plan() sorts them into the order of their deploys */
    size_t projects_n;
    bool is_on_node; /* the node that is called runs on this machine */
    bool verifies;
    int64_t timeout_ms;
    struct import_plan plan;
};

/* Loop over the projects of @import. */
#define IMPORT_EACH(project, import)                                                               \
    for ((project) = (import)->projects; (project) < (import)->projects + (import)->projects_n;    \
         (project)++)

/* Add a line to the plan's losses if @loss, else to its notes. Duplicates are dropped. */
void import_remark(struct import *import, bool loss, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));

/* Return the item of @plan with that kind and name, or NULL. It is valid until one is added. */
struct import_item *import_find_item(const struct import_plan *plan, enum import_kind kind,
                                     const char *name);

/* As import_find_item(), but a missing item is added. */
struct import_item *import_add_item(struct import_plan *plan, enum import_kind kind,
                                    const char *name);

/* Return the imported project that has @container, or NULL if the container stays in Docker. */
const struct import_project *import_project_of(const struct import *import,
                                               const json_t *container);

/* Return the service that takes the place of @container, or NULL if there is none. */
const struct compose_service *import_service_of(const struct import *import,
                                                const json_t *container);

/* Fail unless the cluster answers that it has no services of @stack. */
int import_check_absent(struct import *import, const char *stack, struct err *err);

/* Fill in import->plan from the other fields of @import. Returns an error if something makes the
 * import impossible. */
int import_plan(struct import *import, struct err *err);

/* Carry out the plan. Images, configs and secrets are copied while the services still run in
 * Docker. Then their restart policies are turned off, they are stopped, their networks and volumes
 * are taken over, and all projects are deployed and verified.
 *
 * After a failure or an interruption, what the import has created is removed from the cluster,
 * except for images and for volumes that a service may have written to. Docker is then put back as
 * it was. Its services stay stopped if a stack cannot be removed. */
int import_cutover(struct import *import, struct err *err);

#endif
