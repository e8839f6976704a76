/* SPDX-License-Identifier: Apache-2.0 */
/*
 * api_ui - the API methods that exist for the web UI. Included by api.h.
 *
 * The methods, as request -> reply:
 *
 *     page.link         link_request -> link_reply
 *     page.rights       empty -> rights_reply
 *     usage.list        usage_request -> usage_reply
 *     compose.inspect   name_request -> pasted_source
 *     compose.start     pasted_request -> job_reply
 *     compose.progress  pasted_progress_request -> pasted_progress
 */
#ifndef WHERRY_CLUSTER_API_API_UI_H
#define WHERRY_CLUSTER_API_API_UI_H

#include "base/record/record.h"

struct link_request {
    char *token FIELD(.secret = true); /* that the link logs in with; "": the caller's own */
} RECORD(link_request);

struct link_reply {
    char *url;  /* of the web UI on the called node */
    char *link; /* logs in once; "": there was no token to log in with */
    int64_t expires_ms;
    char *node;
    bool loopback; /* only that machine reaches it */
    bool local;    /* the caller is on that machine */
} RECORD(link_reply);

struct rights_reply {
    char **verbs; /* that the caller may call */
    size_t verbs_n;
} RECORD(rights_reply);

/* --- graphs ----------------------------------------------------------------------------------- */

struct usage_request {
    char *node;       /* "": the called node */
    char *name;       /* a stack or a service, its tasks there added up; "": the whole machine */
    bool day;         /* the last day instead of the last hour */
    int64_t since_ms; /* no points before this; -1: none at all */
} RECORD(usage_request);

/* Averages over one step. */
struct usage_point {
    int64_t at_ms;
    int64_t cpu_micro; /* millionths of a core */
    int64_t memory_bytes;
    int64_t rx_bytes; /* a second, of tasks */
    int64_t tx_bytes;
    int64_t disk_bytes; /* of a machine: used where its data folder is */
} RECORD(usage_point);

struct usage_service {
    char *name;
    struct usage_point now;
} RECORD(usage_service);

struct usage_reply {
    int64_t step_ms;
    struct usage_point *points; /* the oldest first; a step without a sample is left out */
    size_t points_n;
    struct usage_point now; /* of the machine; at_ms is 0 before the first sample */
    int64_t disk_total_bytes;
    struct usage_service *services; /* that match the name; only in a reply with points */
    size_t services_n;
} RECORD(usage_reply);

/* --- Compose files that are sent as text ------------------------------------------------------ */

struct pasted_file {
    char *name; /* relative to the Compose file: ".env", "conf/nginx.conf" */
    struct bytes data;
} RECORD(pasted_file);

/* What a stack was last deployed from. If the command line did that, @revision is set, @files are
 * the other Compose files, and whatever else it read is only named (stored_project.h). */
struct pasted_source {
    char *project; /* "host:/folder" */
    char *text;
    struct pasted_file *files;
    size_t files_n;
    char **missing; /* files that were sent along but not kept */
    size_t missing_n;
    int64_t revision; /* of the stack, for pasted_request.revision */
    char *file;       /* the name of @text */
    char **kept_files;
    size_t kept_files_n;
    char **kept_variables;
    size_t kept_variables_n;
    char **options; /* that chose its services: "--profile debug" */
    size_t options_n;
    char *problem; /* why the command line's files cannot be edited here */
} RECORD(pasted_source);

/* Run `wherry plan` or `wherry deploy --detach` with the caller's token. */
struct pasted_request {
    char *text; /* of compose.yaml */
    struct pasted_file *files;
    size_t files_n;
    char *stack; /* "": as the file says */
    bool deploy; /* else only plan */
    bool prune;
    bool adopt;
    bool pull;
    bool yes;
    bool keep_data;
    bool store_files; /* keep @files with the stack too, unencrypted; else only their names */
    /* Not 0: update what the command line deployed, if the stack still has this revision. @text and
     * @files then replace stored files, and all others stay. */
    int64_t revision;
    char *variables FIELD(.secret = true); /* with @revision: new values, as in a .env file */
} RECORD(pasted_request);

struct pasted_progress_request {
    char *job;
    int64_t wait_ms; /* for its end, at most 30000 */
} RECORD(pasted_progress_request);

/* A job is forgotten once it was reported as done. */
struct pasted_progress {
    bool done;
    int64_t status; /* the command's exit status */
    char *text;     /* the end of what it has printed for people */
    char *project;  /* JSON: the stack's name and services as they were read; "": unreadable */
    char *plan;     /* JSON: as `wherry plan --json` */
} RECORD(pasted_progress);

/* Not an API method: the daemon's request to the child process that runs the job, and the
 * descriptors that they use. */
struct pasted_order {
    char *host;
    char *token FIELD(.secret = true);
    struct pasted_request request;
    struct bytes stored FIELD(.secret = true); /* with request.revision: a struct stored_project */
    char *project;                             /* and the stack's identity */
} RECORD(pasted_order);

enum {
    PASTED_ORDER_FD = 3,
    PASTED_PROJECT_FD,
    PASTED_PLAN_FD,
};

#endif
