/* SPDX-License-Identifier: Apache-2.0 */
/*
 * api_ui - the API methods that exist for the web UI. Included by api.h.
 *
 * The methods, as request -> reply:
 *
 *     page.link         link_request -> link_reply
 *     page.rights       empty -> rights_reply
 *     compose.inspect   name_request -> pasted_source
 *     compose.start     pasted_request -> job_reply
 *     compose.progress  pasted_progress_request -> pasted_progress
 *     template.start    template_request -> job_reply
 *
 * The page.* methods are about the web UI itself. The pasted_* records are about Compose files that
 * a user pastes, uploads or edits there. A "job" is one plan or deploy of such files.
 */
#ifndef WHERRY_CLUSTER_API_API_UI_H
#define WHERRY_CLUSTER_API_API_UI_H

#include "base/record/record.h"

struct link_request {
    /* The token that the link logs in with; "": the caller's own. */
    char *token FIELD(.secret = true);
} RECORD(link_request);

struct link_reply {
    char *url;  /* the URL of the web UI on the called node */
    char *link; /* a one-time login link; "": there was no token to log in with */
    int64_t expires_ms;
    char *node;
    bool loopback;   /* the web UI is reachable only from the machine of @node */
    bool local;      /* the caller is on the machine of @node */
    char *published; /* the URL at which the ingress serves the web UI; "": none */
} RECORD(link_reply);

struct rights_reply {
    char **verbs; /* the API methods that the caller may call */
    size_t verbs_n;
} RECORD(rights_reply);

/* --- Compose files that are sent as text ------------------------------------------------------ */

struct pasted_file {
    char
        *name; /* relative to the Compose file: ".env", "conf/nginx.conf"; "data/" is a directory */
    struct bytes data;
} RECORD(pasted_file);

/* The files that a stack was last deployed from. If it was deployed from the command line,
 * @revision is set and @files are the additional Compose files. All other inputs are then listed
 * only by name, in @kept_files and @kept_variables (stored_project.h). */
struct pasted_source {
    char *project; /* where the stack was deployed from, as "host:/folder" */
    char *text;    /* the content of the main Compose file */
    struct pasted_file *files;
    size_t files_n;
    char **missing; /* the names of files that were sent with the deploy, but not stored */
    size_t missing_n;
    int64_t revision; /* the stack's revision, to pass as pasted_request.revision */
    char *file;       /* the name of the main Compose file */
    char **kept_files;
    size_t kept_files_n;
    char **kept_variables;
    size_t kept_variables_n;
    char **options; /* the options that selected the services, such as "--profile debug" */
    size_t options_n;
    char *problem; /* why the command line's files cannot be edited in the web UI */
} RECORD(pasted_source);

/* Run `wherry plan` or `wherry deploy --detach` with the caller's token. */
struct pasted_request {
    char *text; /* the content of compose.yaml */
    struct pasted_file *files;
    size_t files_n;
    char *stack; /* "": use the name in the Compose file */
    bool deploy; /* false: only plan */
    /* The next five fields set the options of the same names, such as --prune and --keep-data. */
    bool prune;
    bool adopt;
    bool pull;
    bool yes;
    bool keep_data;
    /* Below feature level 12: keep @files with the stack too, unencrypted; else only their names.
     * From that level on they are always kept, encrypted. */
    bool store_files;
    /* If this is not 0, update a stack that the command line deployed, provided that the stack
     * still has this revision. @text and @files then replace the stored files of the same names,
     * and the other stored files are kept. */
    int64_t revision;
    char *variables FIELD(.secret = true); /* with @revision: new values, as in a .env file */
    int64_t planned_index; /* pasted_progress.index of the plan that was confirmed; 0: none */
    /* Fail with ERR_EXISTS if @stack is a stack or a git source, or if data is left from one. */
    bool is_new;
} RECORD(pasted_request);

/* Read the called node's template catalog. compose.progress has the result, as JSON in @project:
 * without @name what `wherry template search --json` prints, and otherwise {"report", "text",
 * "files"}, which are the output of `wherry template new --json` and its project as compose.start
 * takes it. Nothing is deployed or stored. */
struct template_request {
    char *name;
    char *stack; /* the name of the future stack, which is not looked up */
    char **domains;
    size_t domains_n;
    char **variables FIELD(.secret = true); /* "KEY=VALUE" */
    size_t variables_n;
} RECORD(template_request);

struct pasted_progress_request {
    char *job;
    int64_t wait_ms; /* how long to wait for the job to end; at most 30000 */
} RECORD(pasted_progress_request);

/* A job is forgotten once it was reported as done. */
struct pasted_progress {
    bool done;
    int64_t status; /* the command's exit status */
    char *text;     /* the end of the command's human-readable output */
    char *project;  /* JSON: the stack's name and services as they were read; "": unreadable */
    char *plan;     /* JSON: as `wherry plan --json` */
    int64_t index;  /* of the state when the job began */
    char *review;   /* JSON: the whole struct plan_reply, with its findings and settings */
} RECORD(pasted_progress);

/* The daemon's request to the child process that runs the job. It is not part of the API. */
struct pasted_order {
    char *host;
    char *token FIELD(.secret = true);
    struct pasted_request request;
    struct bytes stored FIELD(.secret = true); /* with request.revision: a struct stored_project */
    char *project; /* with request.revision: the project that owns the stack */
    /* For template.start, in place of @request: */
    struct template_request wanted;
    char *catalog_cache; /* the directory for the catalog's clone; NULL: this is another job */
    char *catalog;       /* "": the default one */
} RECORD(pasted_order);

/* The file descriptors of that child process. */
enum {
    PASTED_ORDER_FD = 3, /* the child reads its struct pasted_order here */
    PASTED_PROJECT_FD,   /* the child writes pasted_progress.project here */
    PASTED_PLAN_FD,      /* the child writes pasted_progress.plan here */
    PASTED_REVIEW_FD,    /* the child writes pasted_progress.review here */
};

#endif
