/* SPDX-License-Identifier: Apache-2.0 */
/*
 * compose - turn a Compose file (Compose specification) into what a deploy asks for.
 *
 *     struct compose_project project;
 *     struct compose_errors errors = {0};
 *     if (compose_load(&(struct compose_options){.file = path}, &project, &errors) < 0)
 *         ... print errors.items[i].text, one a line; errors.more were left out ...
 *     ... print errors.warnings, deploy project, then release both ...
 *
 * What is honoured, in the words of the specification: name, services, networks (own ones, of
 * driver bridge or overlay, which here are the same), volumes (own ones, of driver local); of a
 * service those keys that the table in compose_service.c reads. A valid key without meaning here is
 * a warning, an unknown one an error: nothing is ignored silently. Where a cluster differs from one
 * machine:
 *
 * - without restart: and deploy.restart_policy a service is restarted whatever its exit status,
 *   except that one which another service waits for with service_completed_successfully is
 *   restarted on failure only, and that a new one may complete (store/task/run_once.h);
 * - labels and deploy.labels are one set;
 * - container_name is one more name of the service in its networks' DNS;
 * - only networks and volumes that a service uses are part of the project;
 * - a service that gives an entrypoint and no command has an empty command, not the image's.
 *
 * The file is hostile until read: its size, its number of values (aliases expanded), its depth and
 * the text that variables add are capped. Not thread-safe as getenv(3) is not, unless a lookup is
 * given.
 */
#ifndef WHERRY_CLI_COMPOSE_COMPOSE_H
#define WHERRY_CLI_COMPOSE_COMPOSE_H

#include "cli/compose/compose_build.h"
#include "cli/compose/sops/sops.h"
#include "cluster/api/api_deploy.h"
#include "store/model.h"

struct compose_inputs;

enum {
    COMPOSE_FILE_MAX = 1 << 20,  /* bytes of a Compose file or an env file */
    COMPOSE_ERRORS_MAX = 20,     /* kept; more are counted */
    COMPOSE_WARNINGS_MAX = 256,  /* likewise, but past 20 only those that say something new */
    COMPOSE_SERVICES_MAX = 1000, /* in one file */
};

struct compose_service {
    char *name;
    char *written; /* its name in the file, where that is another */
    struct spec spec;
    /* What was cut off at a shell operator such as '&&'. Release 0.9.0 passed it as arguments. */
    char **command_rest;
    size_t command_rest_n;
    char **entrypoint_rest;
    size_t entrypoint_rest_n;
    bool lacks_restart FIELD(none); /* it has neither restart nor deploy.restart_policy */
    bool asks_to_pause FIELD(none); /* these two as in struct deploy_spec */
    bool rolls_back_stop_first FIELD(none);
} RECORD_AS(compose_service, "service");

struct compose_project {
    char *name;                       /* of the stack */
    bool unnamed FIELD(none);         /* it has its directory's name */
    bool manifests FIELD(none);       /* it was translated from Kubernetes manifests */
    char *file;                       /* that was read first, as an absolute path */
    const char *found FIELD(none);    /* merged over it without being named, or NULL; static */
    struct compose_service *services; /* in the file's order */
    size_t services_n;
    char **skipped; /* the file's other services: not in an active profile, or not selected */
    size_t skipped_n;
    /* The services as release 0.8.0 read them, if the files use COMPOSE_PROJECT_NAME. */
    struct compose_service *former;
    size_t former_n;
    struct compose_build *builds;
    size_t builds_n;
    char **networks; /* short names, sorted: "default" */
    size_t networks_n;
    char **volumes; /* full names, sorted: "stack_data" */
    size_t volumes_n;
    struct deploy_network *own_networks; /* those that say more than their name */
    size_t own_networks_n;
    struct deploy_volume *own_volumes; /* likewise */
    size_t own_volumes_n;
    /* Absolute mounts in the short syntax, which Docker Compose creates if they are missing. */
    char **host_folders;
    size_t host_folders_n;
    char **long_host_folders; /* those in the long syntax that it creates too */
    size_t long_host_folders_n;
    /* Configs and secrets that the services have and that are not external: kind, base, data and
     * labels. In specs they go by "base". */
    struct content *contents;
    size_t contents_n;
    /* Its inputs and findings, for the checks of a deploy. They are not part of what it says. */
    struct deploy_files read;
    bool backs_up; /* x-wherry.backup-before-deploy */
} RECORD_AS(compose_project, "project");

/* Return true if @name, one of read.inputs.names, is a Compose file that overrides the first. */
bool compose_input_is_override(const char *name);

/* The value of environment variable @name, or NULL. Borrowed until the next call. */
typedef const char *(*compose_lookup_cb)(void *data, const char *name);

/* The file @path was read, and has variables or secrets. Unless @is_certain, it is a config, which
 * may have some. A file may be reported more than once. */
typedef void (*compose_secret_file_cb)(void *data, const char *path, bool is_certain);

struct compose_options {
    /* NULL: those of $COMPOSE_FILE, else the first of compose.yaml, compose.yml,
     * docker-compose.yaml and docker-compose.yml in the working directory, with
     * compose.override.yml or its like. */
    const char *file;
    const char *const *over; /* more files, each merged over those before it; their relative paths
                                start at the folder of @file */
    size_t over_n;
    const char *stack; /* the stack's name; NULL: $COMPOSE_PROJECT_NAME, name:, or the folder's */
    const char *const *profiles;  /* that are active, each perhaps several, with commas */
    size_t profiles_n;            /* 0: those of $COMPOSE_PROFILES */
    const char *const *env_files; /* read in place of .env; none: those of $COMPOSE_ENV_FILES */
    size_t env_files_n;
    const char *const *services; /* only these and what they need; none: all */
    size_t services_n;
    bool no_deps;             /* @services do not bring those of their depends_on */
    compose_lookup_cb lookup; /* NULL: getenv(3), then the file .env beside the Compose file */
    bool (*lookup_is_secret)(void *data, const char *name); /* as from a sops file; may be NULL */
    void *lookup_data;
    sops_unwrap_cb unwrap; /* NULL: encrypted values are not read, so do not deploy the project */
    void *unwrap_data;
    struct compose_inputs *inputs;   /* gets the files and variables that are read; may be NULL */
    bool (*has_traefik)(void *data); /* true if one runs outside the project; may be NULL */
    void *traefik_data;
    compose_secret_file_cb on_secret_file; /* may be NULL */
    void *secret_file_data;
};

/* Call options->on_secret_file, if it is set. */
void compose_note_secret_file(const struct compose_options *options, const char *path,
                              bool is_certain);

/* One thing said about the file. */
struct compose_note {
    int line; /* one-based, 0: the file as a whole */
    int column;
    char *text; /* "compose.yaml:3:5: services.web: unknown key 'imge' (did you mean 'image'?)" */
    size_t message_at;  /* in @text, after the place */
    const char *format; /* that the message was made from; static */
};

struct compose_errors {
    struct compose_note items[COMPOSE_ERRORS_MAX]; /* by position */
    size_t n;
    size_t more; /* errors that were not kept */
    struct compose_note warnings[COMPOSE_WARNINGS_MAX];
    size_t warnings_n;
    size_t warnings_more;
    bool manifests; /* they are about Kubernetes manifests (cli/kube) */
};

/* Read a Compose file into *@ret; end it with compose_project_release. On failure *@ret is
 * untouched and @errs, empty at the call, holds at least one error; warnings come in both cases.
 * Returns 0, ERR_NOTFOUND (no such file), another file error, or ERR_INVALID. */
int compose_load(const struct compose_options *options, struct compose_project *ret,
                 struct compose_errors *errs);

/* The same for @len bytes that are there already; options->file, not NULL, is what they are called
 * and where relative paths start. */
int compose_parse(const struct compose_options *options, const char *text, size_t len,
                  struct compose_project *ret, struct compose_errors *errs);

/* Free what @project owns. */
void compose_project_release(struct compose_project *project);

/* Free what @errs owns and empty it. */
void compose_errors_release(struct compose_errors *errs);

#endif
