/* SPDX-License-Identifier: Apache-2.0 */
/*
 * offsite - the rows and changes for off-site backups: targets, the jobs that write to them, and
 * restores.
 *
 * A target is a restic repository. An item is one thing that is backed up, such as a volume or the
 * cluster's state. A prune deletes expired backups, and a drill is a test restore. "Sealed" means
 * encrypted (struct sealed in store/model.h).
 *
 * No node assigns jobs to others. Each node works out which jobs are its own and due
 * (offsite_items.h), claims one with BEGIN, and reports with END. Raft orders the claims, so a job
 * runs once at a time, and a prune runs alone. The repository has the list of snapshots, and the
 * state only their short IDs.
 */
#ifndef WHERRY_STORE_OFFSITE_OFFSITE_H
#define WHERRY_STORE_OFFSITE_OFFSITE_H

#include "store/model.h"
#include "store/offsite/offsite_ledger.h"
#include "store/storage/surviving_data_report.h"

struct store;

#define OFFSITE_SCHEDULE "@daily"
#define OFFSITE_OFF      "off"

enum {
    OFFSITE_LEVEL = 10,
    OFFSITE_TARGETS_MAX = 8,
    OFFSITE_JOBS_MAX = 50000,
    OFFSITE_REJECTED_MAX = 1000,
    OFFSITE_DAMAGE_LEVEL = 11,
    OFFSITE_APPEND_LEVEL = 11, /* for REST servers and append-only targets */
    OFFSITE_DRILLS_LEVEL = 11, /* for the drills of databases */
    OFFSITE_MOUNTS_MAX = 64,
    OFFSITE_AFFECTED_MAX = 200,
    OFFSITE_RESTORES_MAX = 20000,
    OFFSITE_ERROR_MAX = 1000,
};

/* --- targets ---------------------------------------------------------------------------------- */

/* How many hours, days, weeks and months keep their last backup. */
struct offsite_retention {
    int64_t hourly;
    int64_t daily;
    int64_t weekly;
    int64_t monthly;
} RECORD(offsite_retention);

#define OFFSITE_RETENTION                                                                          \
    ((struct offsite_retention){.hourly = 24, .daily = 7, .weekly = 4, .monthly = 6})

struct offsite_settings {
    char *schedule; /* default cron schedule (base/time/cron.h); OFFSITE_OFF: on request */
    char *zone;     /* of all schedules; "": UTC */
    struct offsite_retention keep;
    int64_t limit_bytes;                 /* per second, for each node; 0: none */
    bool host_paths FIELD(.since = 11);  /* it also gets the host paths that have a home */
    bool append_only FIELD(.since = 11); /* the nodes' credentials cannot delete backups */
} RECORD(offsite_settings);

/* A cluster that this one was restored from. Its snapshots up to @until_ms count as this one's. */
struct offsite_ancestor {
    char *cluster;
    int64_t until_ms;
} RECORD(offsite_ancestor);

/* A backup that needs damaged data, or whose snapshot is missing. */
struct offsite_affected {
    char *snapshot;
    char *name; /* of its item; "": its snapshot cannot be read, or is missing */
    char *stack;
    int64_t at_ms;
    bool missing; /* the repository no longer lists it */
} RECORD(offsite_affected);

/* What the last check of a damaged target has found. */
struct offsite_damage {
    int64_t index; /* at which the target was marked as damaged */
    int64_t part;  /* of the data, which a drill must read to end the damage; 0: all of it */
    char *error;
    struct offsite_affected *backups; /* the missing ones, then the newest */
    size_t backups_n;
    int64_t backups_total; /* with those beyond OFFSITE_AFFECTED_MAX */
    bool searched;         /* no other backup needs the data that was found damaged */
    bool rescued;          /* it has got a rescue target, which a user may have removed since */
} RECORD(offsite_damage);

struct offsite_target {
    int64_t id;
    char *name;
    char *url;
    char *repository_id;
    struct sealed access; /* a struct offsite_access; empty after a restore from a file */
    struct offsite_settings settings;
    struct offsite_ancestor *ancestors;
    size_t ancestors_n;
    char **rejected; /* snapshots that failed runs left: never restored, and pruned next */
    size_t rejected_n;
    bool damaged; /* a job found damaged data: nothing is deleted until a drill passes */
    struct offsite_damage damage FIELD(.since = 11); /* empty if it was found at level 10 */
    int64_t repaired_index;                          /* when the last damage ended */
    struct offsite_ledger ledger FIELD(.since = 11);
    int64_t created_ms;
    int64_t created_index;
    int64_t modified_index;
} RECORD(offsite_target);

/* Add the target, or change the one of that name. Only its name, URL, repository ID, access and
 * settings count. With another repository ID, its jobs start again. */
struct change_offsite_set {
    struct offsite_target target;
} RECORD(change_offsite_set);

/* Remove a target and its jobs. This is refused while a restore reads from it. */
struct change_offsite_remove {
    char *name;
} RECORD(change_offsite_remove);

/* A target's credentials, encrypted again with the next cluster key. */
struct offsite_resealed {
    int64_t target_id;
    struct sealed before; /* what it was made from */
    struct sealed access;
} RECORD(offsite_resealed);

/* --- jobs ------------------------------------------------------------------------------------- */

enum offsite_kind {
    OFFSITE_STATE,
    OFFSITE_VOLUME, /* a named volume, a project directory or a slot volume */
    OFFSITE_FILE,   /* a project file that a program has changed (changed_project_file.h) */
    OFFSITE_IMAGE,  /* an image that no registry has, or a file set; its item is the digest */
    OFFSITE_PRUNE,
    OFFSITE_DRILL,
} WORDS(offsite_kind);

/* How the files were kept consistent. */
enum offsite_method {
    OFFSITE_NONE WORD(""),
    OFFSITE_SNAPSHOT,
    OFFSITE_DUMP,
    OFFSITE_STOP,
    OFFSITE_LIVE,
} WORDS(offsite_method);

/* One run of a job. */
struct offsite_run {
    int64_t index; /* of the change that began it; 0: there is none */
    int64_t node_id;
    char *node;
    int64_t started_ms;
    int64_t ended_ms;
    char *snapshot;
    enum offsite_method method;
    int64_t files;
    int64_t bytes;
    int64_t added_bytes;
    char *note;   /* for people: what a drill restored, or a warning */
    char *reason; /* of a failure (base/reason.h) */
    char *error;  /* "": it succeeded */
    /* Of a backup. */
    int64_t sqlite_files FIELD(.since = 11); /* the SQLite databases in it */
    int64_t paused_ms FIELD(.since = 11);    /* for which its writers were frozen */
    char *live_database FIELD(.since = 11);  /* the kind of one that changed while it was read */
    char **mounts FIELD(.since = 11);        /* inside its directory, as relative paths */
    size_t mounts_n;
    int64_t
        order_ms FIELD(.since = 11); /* its snapshot's tag "order" (snapshot_selection.h), or 0 */
    /* Of a database's drill: why it could not be tested; "": it was. */
    char *untested FIELD(.since = 11);
    /* Of one that is running: a user has asked its node to end it. */
    bool canceled FIELD(.since = 11);
} RECORD(offsite_run);

/* A row exists from the first request or run. */
struct offsite_job {
    int64_t id;
    char *name; /* offsite_job_name() */
    char *target;
    enum offsite_kind kind;
    char *item;                          /* "" for the state, a prune and the target's drill */
    int64_t requested_index;             /* a user waits for a run that begins after this */
    bool read_all;                       /* … a drill that reads all data */
    bool accept_loss FIELD(.since = 11); /* … a run that gives up missing snapshots or disks */
    struct offsite_run running;
    struct offsite_run good;   /* the last that succeeded */
    struct offsite_run failed; /* the last, if it failed */
    int64_t failures;          /* in a row */
    int64_t successes;         /* in all */
    int64_t created_ms;
    int64_t created_index;
    int64_t modified_index;
} RECORD(offsite_job);

struct offsite_job_key {
    enum offsite_kind kind;
    char *item;
} RECORD(offsite_job_key);

/* A user wants these jobs to run now. */
struct change_offsite_request {
    char *target;
    struct offsite_job_key *jobs;
    size_t jobs_n;
    bool read_all;
    bool accept_loss FIELD(.since = 11);
} RECORD(change_offsite_request);

/* A user wants the runs of these jobs to end. A job that does not run is passed over. */
struct change_offsite_cancel {
    char **names; /* offsite_job_name() */
    size_t names_n;
} RECORD(change_offsite_cancel);

/* A node claims all of these jobs, or none. ERR_BUSY while one of them runs, while a prune runs, or
 * for a prune while anything else does. Runs on nodes that are down or gone are ended first. */
struct change_offsite_begin {
    char *target;
    struct offsite_job_key *jobs;
    size_t jobs_n;
    int64_t node_id;
    int64_t seen_index; /* ERR_CONFLICT if a run of one of them began after this */
} RECORD(change_offsite_begin);

/* The run with run.index has ended. If the job has gone on without it, only @rejected counts. */
struct change_offsite_end {
    char *target;
    struct offsite_job_key job;
    struct offsite_run run; /* its times and node name are filled in */
    char *rejected;         /* a snapshot that it saved although it failed */
    bool found_damage;
    struct offsite_damage damage FIELD(.since = 11); /* from a check; without its index */
    bool repaired;                                   /* a drill of the damaged target has passed */
    char **forgotten; /* rejected snapshots that a prune has forgotten */
    size_t forgotten_n;
    struct offsite_job_key *obsolete; /* jobs whose rows can go, unless they run */
    size_t obsolete_n;
    struct offsite_ledger_update ledger FIELD(.since = 11);
    /* The run goes on, and only @ledger and @obsolete count. ERR_CONFLICT if the job has gone on
     * without it. */
    bool interim FIELD(.since = 11);
} RECORD(change_offsite_end);

/* "TARGET/KIND/ITEM", as a new string. */
char *offsite_job_name(const char *target, enum offsite_kind kind, const char *item);

/* Get a job's row. ERR_NOTFOUND: it has never been requested or run. */
int offsite_job_find(struct store *store, const char *target, enum offsite_kind kind,
                     const char *item, struct offsite_job *ret);

/* True when a user has asked for a run of @job, and none has ended since. */
bool offsite_job_is_requested(const struct offsite_job *job);

/* The directory of an item's snapshots (runtime/restic/restic.h), as a new string. */
char *offsite_path(enum offsite_kind kind, const char *item);

/* The name of the item whose snapshots have @path, as a new string; NULL for an image. */
char *offsite_item_of_path(const char *path);

/* True when a snapshot with these properties belongs to the cluster @own or one of its ancestors,
 * and was not rejected. */
bool offsite_snapshot_counts(const struct offsite_target *target, const char *own, const char *id,
                             const char *cluster, int64_t time_ms);

/* Backups of @target that began before this index are made again, in full. That is when its damage
 * was found, and again when it ended. */
int64_t offsite_resave_index(const struct offsite_target *target);

/* The URL of the rescue target of @target, as a new string. That is a repository inside the other
 * one's directory, which is added as a target when damage is confirmed. NULL if @target is one. */
char *offsite_rescue_url(const struct offsite_target *target);

/* True when @rescue is the rescue target of @target. */
bool offsite_is_rescue_of(const struct offsite_target *rescue, const struct offsite_target *target);

/* True when one of the targets in @store is the rescue target of @target. */
bool offsite_has_rescue(struct store *store, const struct offsite_target *target);

/* Describe the first few backups of @damage for people, as a new string: "shop_db 1a2b3c4d, state
 * 5e6f7a8b and 3 more". */
char *offsite_damage_names(const struct offsite_damage *damage, size_t shown);

/* --- restores --------------------------------------------------------------------------------- */

/*
 * Every operation that replaces a volume's data is a restore. It fills a volume from any origin,
 * and a move is a restore from another node. It checks and prepares while the tasks run, and they
 * start again however it ends. Commands only create its row and follow it.
 *
 *     HELD ──► FETCHING ──► EXCHANGING ◄──► LOADING ──► DONE
 *                 │           │  └─────────────────────┘
 *                 └───────────┴──► FAILED
 *
 * A load that was cut short begins again with EXCHANGING. A restore that changes nodes, or whose
 * files are lost, begins again with FETCHING. offsite_restores.h says who does it, and which tasks
 * wait.
 */
enum offsite_restore_phase {
    RESTORE_HELD,     /* it waits until the machines of a restored cluster have joined */
    RESTORE_FETCHING, /* the node with the destination gets the files, once there is such a node */
    RESTORE_EXCHANGING
        WORD("swapping"), /* tasks stop, and the files take the place of the old ones */
    RESTORE_LOADING,      /* one service runs and reads its dump */
    RESTORE_DONE,
    RESTORE_FAILED, /* given up or canceled; the destination is as it was */
} WORDS(offsite_restore_phase);

/* Where the files come from, and what the row's @source then is. */
enum data_origin {
    ORIGIN_BACKUP,   /* the item that was backed up */
    ORIGIN_MOVE,     /* the volume itself, on its old home (volume_move.h) */
    ORIGIN_ARCHIVE,  /* the ID of an upload; the row's @snapshot is its digest, if that is known */
    ORIGIN_SNAPSHOT, /* the name of a snapshot of the volume */
    ORIGIN_OLD_DATA, /* another volume, which has data that was replaced or left behind */
    ORIGIN_CONVERSION, /* never stored: see volume_operation.h */
} WORDS(data_origin);

struct offsite_restore {
    int64_t id;
    char *name; /* "KIND/DESTINATION" */
    enum offsite_kind kind;
    char *destination; /* an item of this cluster */
    char *source;
    char *target;
    char *snapshot;
    int64_t snapshot_ms;
    enum offsite_method method;
    int64_t bytes; /* of the snapshot; 0: not known */
    char *entry;   /* the only file or directory to restore; "": all */
    char *stack;   /* that it is restored with; "": it is restored alone */
    bool fresh;    /* the destination has no data yet, so its tasks wait from the start */
    char *service; /* "shop.db", which is to load the snapshot's dump; "": only files */
    enum offsite_restore_phase phase;
    bool undoing;    /* EXCHANGING: the old files are put back, and then it has FAILED */
    int64_t node_id; /* that does it; 0: none yet */
    char *storage;   /* the volume's name on that node */
    int64_t percent;
    char *kept;   /* the volume that has what it replaced */
    char *note;   /* for people: what is left to do */
    char *reason; /* of @error */
    char *error;  /* of the last try */
    int64_t failures;
    int64_t created_ms;
    int64_t updated_ms;
    int64_t created_index;
    int64_t modified_index;
    enum data_origin origin FIELD(.since = 11);
    /* The remaining fields are not used with ORIGIN_BACKUP. */
    int64_t from_node_id FIELD(.since = 11); /* that has the source */
    int64_t group FIELD(.since = 11);        /* equal for volumes that move together */
    bool came_along FIELD(.since = 11);      /* it moves only because another volume does */
    bool needs_empty FIELD(.since = 11);     /* it fails if there are files to replace */
    int64_t code FIELD(.since = 11);         /* the wire number of @error */
    /* These two are for the rows of a restored cluster (restored_cluster.h). */
    struct disk_survey survey FIELD(.since = 11);
    bool survived FIELD(.since = 11); /* it is DONE without a restore: its node had newer data */
} RECORD(offsite_restore);

enum offsite_restore_operation {
    RESTORE_OP_CREATE,  /* all of @restores, or none */
    RESTORE_OP_RELEASE, /* start the held ones with these names; no names: all */
    RESTORE_OP_REPORT,  /* by node @node_id: one row, with the modified_index that it saw */
    RESTORE_OP_CANCEL,  /* by name or a conversion's destination; a fresh one only if given so */
    RESTORE_OP_REMOVE,  /* rows that have ended, by name; without any, all */
    RESTORE_OP_CLAIM,   /* node @node_id takes on the row with this ID */
} WORDS(offsite_restore_operation);

struct change_offsite_restore {
    enum offsite_restore_operation operation;
    int64_t
        node_id; /* of CREATE: the new home of a volume whose home is lost; 0: it keeps its own */
    struct offsite_restore *restores;
    size_t restores_n;
} RECORD(change_offsite_restore);

/* Begin to move @volumes, and those that have to come along, or none of them. */
struct change_volume_move {
    char **volumes;
    size_t volumes_n;
    int64_t node_id;
    bool force;    /* even if that node has files under their names */
    bool foreseen; /* only for a copy of the state: they arrive at once */
} RECORD(change_volume_move);

#endif
