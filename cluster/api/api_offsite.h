/* SPDX-License-Identifier: Apache-2.0 */
/*
 * api_offsite - the API methods about off-site backup targets and their jobs.
 *
 *     offsite.set        add or change a target; it may take minutes
 *                        offsite_set_request -> offsite_set_reply
 *     offsite.probe      open a repository from one node, for offsite.set
 *                        offsite_probe_request -> offsite_probe_reply
 *     offsite.key        the recovery key
 *                        offsite_key_request -> offsite_key_reply
 *     offsite.remove     forget a target
 *                        name_request -> empty
 *     offsite.list       targets, and the last run of each job
 *                        empty -> offsite_list_reply
 *     offsite.request    have jobs run now
 *                        offsite_run_request -> offsite_run_reply
 *     offsite.progress   what one node is doing
 *                        offsite_progress_request -> offsite_progress_reply
 *     offsite.snapshots  the backups that a repository has of a stack or volume
 *                        offsite_snapshots_request -> offsite_snapshots_reply
 *
 * A "target" is a restic repository. A job backs up one "item" (such as a volume, an image or the
 * cluster's state), deletes expired backups (a "prune") or tests a restore (a "drill").
 */
#ifndef WHERRY_CLUSTER_API_API_OFFSITE_H
#define WHERRY_CLUSTER_API_API_OFFSITE_H

#include "base/offsite/offsite_access.h"
#include "cluster/api/api_health.h"
#include "store/offsite/offsite.h"

#define OFFSITE_DEFAULT_NAME "default"
#define OFFSITE_STATE_NAME   "state" /* what users call the item that has no name */

enum {
    OFFSITE_CALL_MS = 600000, /* for a method that runs restic */
};

struct offsite_number {
    bool given;
    int64_t value;
} RECORD(offsite_number);

/* Whatever is empty or not given stays as it is, or gets its default. */
struct offsite_set_request {
    char *name;
    struct offsite_access access;
    char *schedule;
    char *zone;
    struct offsite_number hourly;
    struct offsite_number daily;
    struct offsite_number weekly;
    struct offsite_number monthly;
    struct offsite_number limit_bytes;
    struct offsite_number host_paths; /* 0 or 1 */
    bool replace;                     /* the target may get another URL or repository */
    bool force;                       /* also if some nodes cannot use it */
} RECORD(offsite_set_request);

struct offsite_set_reply {
    char *name;
    char *url;
    struct offsite_settings settings;
    bool added;     /* the target is new, or has another repository now */
    bool created;   /* so is the repository */
    char *host_key; /* fingerprint of an SFTP server that was trusted just now */
    /* What will be backed up besides the state. Only if the repository was opened. */
    bool measured;
    int64_t volumes;
    int64_t images;
    int64_t bytes;   /* of the volumes */
    bool bytes_cut;  /* there is more */
    char **excluded; /* "host path /srv/media of shop.web" */
    size_t excluded_n;
    char **warnings;
    size_t warnings_n;
} RECORD(offsite_set_reply);

struct offsite_probe_request {
    struct offsite_access access;
} RECORD(offsite_probe_request);

struct offsite_probe_reply {
    char *repository_id;
    bool same_disk; /* it is on the file system of the node's data directory */
    int64_t bytes;  /* of the node's volumes that are backed up */
    bool bytes_cut;
} RECORD(offsite_probe_reply);

struct offsite_key_request {
    char *name;   /* "": the key that all targets share */
    bool or_next; /* if there is none, the key that a new target gets */
} RECORD(offsite_key_request);

struct offsite_key_reply {
    char *recovery_key;
    char *ssh_public_key; /* that a new SFTP target uses unless it is given a key */
} RECORD(offsite_key_reply);

enum offsite_job_state {
    BACKUP_PENDING, /* it has never run */
    BACKUP_OK,
    BACKUP_RUNNING,
    BACKUP_FAILED,
    BACKUP_OVERDUE,
    BACKUP_OFF,   /* "backup: false"; or its target has no schedule, and it has never run */
    BACKUP_EMPTY, /* there is no data yet */
} WORDS(offsite_job_state);

struct offsite_job_info {
    char *target;
    enum offsite_kind kind;
    char *name;    /* of its item; of the state, a prune and a drill, their kind */
    char *storage; /* of a volume: its name on its node */
    char *stack;
    char *node;     /* where it runs, or will */
    char *schedule; /* that applies */
    enum offsite_job_state state;
    bool running;
    bool requested;
    char *blocked;     /* why it cannot run now; "": it can */
    int64_t due_ms;    /* of the next run; 0: now or never */
    int64_t run_index; /* at which the last run that has ended began */
    /* Of the last good run. */
    int64_t at_ms; /* 0: there was none */
    char *snapshot;
    enum offsite_method method;
    int64_t files;
    int64_t bytes;
    int64_t added_bytes;
    char *note;
    int64_t paused_ms;   /* for which its writers were frozen */
    char *untested;      /* why a drill could not test its database; "": it could */
    char *live_database; /* "postgres", if that run copied one while it was being written */
    char *live_advice;   /* what to add to the Compose file; "": it was added since */
    /* Of the last run, if it failed. */
    char *error;
    char *reason;
    int64_t failures; /* in a row */
    /* What a job that is due or requested is waiting for, as a phrase; "": nothing. */
    char *waits_for;
} RECORD(offsite_job_info);

struct offsite_target_info {
    char *name;
    char *url; /* only for admins */
    struct offsite_settings settings;
    char *repository_id;
    bool has_credentials;
    bool damaged;
    struct offsite_damage damage; /* with only the backups that the caller may see */
    char *rescue_of;              /* the target whose rescue target this is; "": none */
    char **expired; /* for admins: the short IDs that an append-only target need not keep */
    size_t expired_n;
    int64_t created_ms;
    struct offsite_summary summary;
} RECORD(offsite_target_info);

/* A token that is limited to stacks sees only their volumes and files. */
struct offsite_list_reply {
    struct offsite_target_info *targets;
    size_t targets_n;
    struct offsite_job_info *jobs;
    size_t jobs_n;
} RECORD(offsite_list_reply);

enum offsite_action {
    OFFSITE_ACTION_BACKUP WORD("backup"),
    OFFSITE_ACTION_VERIFY WORD("verify"),
    OFFSITE_ACTION_PRUNE WORD("prune"),
} WORDS(offsite_action);

struct offsite_run_request {
    char *target;
    enum offsite_action action;
    char **names; /* stacks and volumes to back up; none: everything */
    size_t names_n;
    bool read_all;
    bool accept_loss;
} RECORD(offsite_run_request);

/* A job has run once its run_index is greater than @index. */
struct offsite_run_reply {
    int64_t index;
    struct offsite_job_key *jobs;
    size_t jobs_n;
    char **skipped; /* sentences about what was named and is not backed up */
    size_t skipped_n;
} RECORD(offsite_run_reply);

struct offsite_progress_request {
    char *node;
} RECORD(offsite_progress_request);

struct offsite_step {
    char *target;
    struct offsite_job_key job;
    char *step;
    int64_t done_bytes;
    int64_t total_bytes; /* 0: not known */
} RECORD(offsite_step);

struct offsite_progress_reply {
    struct offsite_step *steps;
    size_t steps_n;
} RECORD(offsite_progress_reply);

struct offsite_snapshots_request {
    char *target;
    char *name; /* a stack, a volume or OFFSITE_STATE_NAME; it need not exist any more */
} RECORD(offsite_snapshots_request);

struct offsite_snapshot_info {
    char *target;
    char *id;
    char *name; /* of its item */
    char *stack;
    char *node;
    int64_t at_ms;
    char *method;
    int64_t bytes; /* 0: not known */
} RECORD(offsite_snapshot_info);

struct offsite_snapshots_reply {
    struct offsite_snapshot_info *snapshots; /* newest first */
    size_t snapshots_n;
} RECORD(offsite_snapshots_reply);

#endif
