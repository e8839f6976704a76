/* SPDX-License-Identifier: Apache-2.0 */
/*
 * api_offsite - the API methods about off-site backup targets and their jobs.
 *
 *     offsite.set        add or change a target; it may take minutes
 *                        offsite_set_request -> offsite_set_reply
 *     offsite.probe      open a repository from one node, for offsite.set
 *                        offsite_probe_request -> offsite_probe_reply
 *     offsite.key        return the recovery key, which decrypts the backups
 *                        offsite_key_request -> offsite_key_reply
 *     offsite.remove     forget a target
 *                        name_request -> empty
 *     offsite.list       list the targets, and the last run of each job
 *                        empty -> offsite_list_reply
 *     offsite.request    run jobs now
 *                        offsite_run_request -> offsite_run_reply
 *     offsite.progress   return the progress of the jobs that run on one node
 *                        offsite_progress_request -> offsite_progress_reply
 *     offsite.snapshots  list a repository's backups of a stack or volume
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
#define OFFSITE_STATE_NAME   "state" /* the item name that users see for the cluster's state */

enum {
    OFFSITE_CALL_MS = 600000, /* the timeout of a method that runs restic */
};

/* An optional number. */
struct offsite_number {
    bool given;
    int64_t value;
} RECORD(offsite_number);

/* A field that is empty or not given keeps its current value, or gets its default in a new target.
 */
struct offsite_set_request {
    char *name;
    struct offsite_access access;
    char *schedule;
    char *zone; /* the time zone of @schedule */
    /* How many hourly, daily, weekly and monthly backups to keep. */
    struct offsite_number hourly;
    struct offsite_number daily;
    struct offsite_number weekly;
    struct offsite_number monthly;
    struct offsite_number limit_bytes; /* bytes per second for each node; 0: no limit */
    struct offsite_number host_paths;  /* 1: back up mounted host paths too; 0: do not */
    bool replace;                      /* allow changing the target's URL or repository */
    bool force;                        /* set the target even if some nodes cannot use it */
} RECORD(offsite_set_request);

struct offsite_set_reply {
    char *name;
    char *url;
    struct offsite_settings settings;
    bool added;     /* the target is new, or has another repository now */
    bool created;   /* a new repository was created */
    char *host_key; /* fingerprint of an SFTP server that was trusted just now */
    /* The fields from here to @excluded say what will be backed up besides the cluster's state.
     * They are valid only if @measured is true, which requires that the repository was opened. */
    bool measured;
    int64_t volumes;
    int64_t images;
    int64_t bytes;   /* the total size of the volumes */
    bool bytes_cut;  /* the count is incomplete, so @bytes is a lower bound */
    char **excluded; /* what is not backed up, such as "host path /srv/media of shop.web" */
    size_t excluded_n;
    char **warnings;
    size_t warnings_n;
} RECORD(offsite_set_reply);

struct offsite_probe_request {
    struct offsite_access access;
} RECORD(offsite_probe_request);

struct offsite_probe_reply {
    char *repository_id;
    bool same_disk; /* the repository is on the same file system as the node's data directory */
    int64_t bytes;  /* the total size of the node's volumes that are backed up */
    bool bytes_cut; /* the count is incomplete, so @bytes is a lower bound */
} RECORD(offsite_probe_reply);

struct offsite_key_request {
    char *name;   /* the target; "": return the key that all targets share */
    bool or_next; /* if that target has no key, return the key that a new target would get */
} RECORD(offsite_key_request);

struct offsite_key_reply {
    char *recovery_key;
    char *ssh_public_key; /* the key that a new SFTP target uses by default */
} RECORD(offsite_key_reply);

enum offsite_job_state {
    BACKUP_PENDING, /* the job has never run */
    BACKUP_OK,
    BACKUP_RUNNING,
    BACKUP_FAILED,
    BACKUP_OVERDUE,
    /* The item has "backup: false", or the target has no schedule and the job has never run. */
    BACKUP_OFF,
    BACKUP_EMPTY, /* there is no data yet */
} WORDS(offsite_job_state);

struct offsite_job_info {
    char *target;
    enum offsite_kind kind;
    /* The item's name. For the cluster's state, a prune or a drill, it is the name of @kind. */
    char *name;
    char *storage; /* for a volume, the name under which its node stores it */
    char *stack;
    char *node;     /* the node on which the job runs, or will run */
    char *schedule; /* the schedule that applies to this job */
    enum offsite_job_state state;
    bool running;
    bool requested;    /* a run was requested with offsite.request */
    char *blocked;     /* why the job cannot run now; "": it can */
    int64_t due_ms;    /* when the next run is due; 0: now, or never */
    int64_t run_index; /* the Raft log index at which the last finished run began */
    /* The fields from here to @live_advice describe the last successful run. */
    int64_t at_ms; /* 0: there was none */
    char *snapshot;
    enum offsite_method method;
    int64_t files;
    int64_t bytes;
    int64_t added_bytes;
    char *note;
    int64_t paused_ms; /* how long the containers that write to the item were frozen */
    char *untested;    /* why a drill could not test the item's database; "": it could */
    /* The kind of database, such as "postgres", if the run copied its files while it was running.
     */
    char *live_database;
    char *inconsistency; /* why the files are not of one moment, as a phrase; "" if they are */
    /* What to add to the Compose file to back up that database safely; "" if it has been added. */
    char *live_advice;
    /* @error and @reason are set if the last run failed. */
    char *error;
    char *reason;
    int64_t failures; /* the number of consecutive failed runs */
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
    struct offsite_damage damage; /* lists only the backups that the caller may see */
    /* When a repository is damaged, a replacement ("rescue") target is added automatically. In such
     * a target, this is the name of the damaged target. Otherwise it is "". */
    char *rescue_of;
    /* The short IDs of expired backups that an append-only target still holds. Only for admins. */
    char **expired;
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
    char **names; /* stacks and volumes to back up; empty: everything */
    size_t names_n;
    bool read_all; /* for verify: download and check all data */
    /* For a backup, go on without a disk that used to be mounted inside a volume. For verify, give
     * up missing backups, so that a prune may delete their data. */
    bool accept_loss;
} RECORD(offsite_run_request);

/* The jobs that were requested. A job has finished the requested run when its
 * offsite_job_info.run_index is greater than @index. */
struct offsite_run_reply {
    int64_t index;
    struct offsite_job_key *jobs;
    size_t jobs_n;
    char **skipped; /* a sentence for each requested item that is not backed up */
    size_t skipped_n;
} RECORD(offsite_run_reply);

struct offsite_progress_request {
    char *node;
} RECORD(offsite_progress_request);

/* What one running job is doing. */
struct offsite_step {
    char *target;
    struct offsite_job_key job;
    char *step; /* a text for users, such as "dumping" or "uploading" */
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
    char *name; /* the name of the item that was backed up */
    char *stack FIELD(.scope = SCOPE_STACK);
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
