/* SPDX-License-Identifier: Apache-2.0 */
/*
 * offsite - the rows and changes for off-site backups: targets, the jobs that write to them, and
 * restores.
 *
 * A target is a restic repository. An item is one thing that is backed up, such as a volume or the
 * cluster's state. A prune deletes expired backups, and a drill is a test restore. "Sealed" means
 * encrypted (struct sealed in store/model.h).
 *
 * A job is the backup of one item to one target, or a prune or a drill. A volume's home is the node
 * that holds its data. No node assigns jobs to other nodes. Each node works out which jobs are its
 * own and due (offsite_items.h), claims a job with change_offsite_begin, and reports the result
 * with change_offsite_end. Raft orders the claims, so a job never runs twice at once, and a prune
 * runs alone. The repository has the list of snapshots. The cluster state has only their short IDs.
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
    OFFSITE_LEVEL = 10, /* the cluster feature level that off-site backups require */
    OFFSITE_TARGETS_MAX = 8,
    OFFSITE_JOBS_MAX = 50000,
    OFFSITE_REJECTED_MAX = 1000, /* entries in offsite_target.rejected */
    OFFSITE_DAMAGE_LEVEL = 11,   /* the feature level for struct offsite_damage */
    OFFSITE_APPEND_LEVEL = 11,   /* the feature level for REST servers and append-only targets */
    OFFSITE_DRILLS_LEVEL = 11,   /* the feature level for the drills of databases */
    OFFSITE_MOMENT_LEVEL = 12,   /* from which every node backs up one moment on any file system */
    OFFSITE_MOUNTS_MAX = 64,     /* entries in offsite_run.mounts */
    OFFSITE_AFFECTED_MAX = 200,  /* entries in offsite_damage.backups */
    OFFSITE_RESTORES_MAX = 20000,
    OFFSITE_ERROR_MAX = 1000, /* bytes of an error message or a note */
};

/* --- targets ---------------------------------------------------------------------------------- */

/* For how many hours, days, weeks and months the last backup of each is kept. */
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
    char *zone;     /* the time zone of all schedules; "": UTC */
    struct offsite_retention keep;
    int64_t limit_bytes;                 /* bandwidth limit per second and node; 0: none */
    bool host_paths FIELD(.since = 11);  /* also back up the host paths that services write to */
    bool append_only FIELD(.since = 11); /* the nodes' credentials cannot delete backups */
} RECORD(offsite_settings);

/* A cluster that this one was restored from. Its snapshots up to @until_ms count as this one's. */
struct offsite_ancestor {
    char *cluster;
    int64_t until_ms;
} RECORD(offsite_ancestor);

/* A backup that is affected by damage: it contains damaged data, or its snapshot is missing. */
struct offsite_affected {
    char *snapshot;
    char *name; /* the name of the item; "": the snapshot is unreadable or missing */
    char *stack;
    int64_t at_ms;
    bool missing; /* the repository no longer lists the snapshot */
} RECORD(offsite_affected);

/* What the last check of a damaged target has found. */
struct offsite_damage {
    int64_t index; /* the Raft index at which the target was marked as damaged */
    /* The number of the part of the repository's data that a drill must read without errors to
     * clear the damage. 0 means all data. */
    int64_t part;
    char *error;
    struct offsite_affected *backups; /* the missing backups first, then the newest */
    size_t backups_n;
    int64_t backups_total; /* includes the backups that did not fit into @backups */
    bool searched;         /* the search is complete: no other backup contains the damaged data */
    /* A replacement repository was added (see offsite_rescue_url()). A user may have removed it
     * since. */
    bool rescued;
} RECORD(offsite_damage);

struct offsite_target {
    int64_t id;
    char *name;
    char *url;
    char *repository_id;
    /* The credentials, as a sealed struct offsite_access. Empty after the cluster was restored from
     * a file. */
    struct sealed access;
    struct offsite_settings settings;
    struct offsite_ancestor *ancestors;
    size_t ancestors_n;
    /* Snapshots that failed runs left behind. They are never restored, and the next prune deletes
     * them. */
    char **rejected;
    size_t rejected_n;
    bool damaged; /* a job found damaged data: nothing is deleted until a drill passes */
    /* Empty if the damage was found at feature level 10. */
    struct offsite_damage damage FIELD(.since = 11);
    int64_t repaired_index; /* the Raft index at which the last damage was cleared */
    struct offsite_ledger ledger FIELD(.since = 11); /* the snapshots that the target should have */
    int64_t created_ms;
    int64_t created_index;
    int64_t modified_index;
} RECORD(offsite_target);

/* Add @target, or change the existing target of the same name. Only the name, URL, repository ID,
 * access and settings of @target are used. If the repository ID changes, the target's jobs start
 * over. */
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
    struct sealed before; /* the old ciphertext that @access replaces */
    struct sealed access;
} RECORD(offsite_resealed);

/* --- jobs ------------------------------------------------------------------------------------- */

enum offsite_kind {
    OFFSITE_STATE,  /* the cluster's state */
    OFFSITE_VOLUME, /* a named volume, a project directory, or a volume of one replica */
    OFFSITE_FILE,   /* a project file that a program has changed (written_file.h) */
    /* An image that no registry has, or a set of project files (base/fs/fileset.h). The item's name
     * is the digest. */
    OFFSITE_IMAGE,
    OFFSITE_PRUNE,
    OFFSITE_DRILL,
} WORDS(offsite_kind);

/* How the files were kept consistent. */
enum offsite_method {
    OFFSITE_NONE WORD(""),
    OFFSITE_SNAPSHOT, /* the files are of one moment */
    OFFSITE_DUMP,     /* the service's dump command was run */
    OFFSITE_STOP,     /* the tasks that write to the files were stopped */
    OFFSITE_LIVE,     /* the files were read while the tasks ran */
} WORDS(offsite_method);

#define OFFSITE_LIVE_NOTE "this backup was read from live files, so it may not be of one moment"

/* One run of a job. */
struct offsite_run {
    int64_t index; /* the Raft index of the change that began the run; 0: there is no run */
    int64_t node_id;
    char *node;
    int64_t started_ms;
    int64_t ended_ms;
    char *snapshot; /* the ID of the restic snapshot that a backup saved */
    enum offsite_method method;
    int64_t files;
    int64_t bytes;
    int64_t added_bytes; /* the new data that the run added to the repository */
    char *note;          /* for people: what a drill restored, or a warning */
    char *reason;        /* the reason code of a failure (base/reason.h) */
    char *error;         /* "": the run succeeded */
    /* The fields from here to @order_ms are set only for a backup. */
    int64_t sqlite_files FIELD(.since = 11); /* the number of SQLite databases in the backup */
    /* How long the tasks that write to the item were frozen. */
    int64_t paused_ms FIELD(.since = 11);
    /* OFFSITE_WAL_FILE, or in 0.11.0 the kind of a database that changed while it was read. */
    char *live_database FIELD(.since = 11);
    /* The mount points inside the item's directory, as relative paths. */
    char **mounts FIELD(.since = 11);
    size_t mounts_n;
    /* The value of the snapshot's tag "order", which sorts backups if a clock was wrong
     * (snapshot_selection.h). 0 if it has no such tag. */
    int64_t order_ms FIELD(.since = 11);
    /* For the drill of a database: why the database could not be tested, or "" if it was tested. */
    char *untested FIELD(.since = 11);
    /* A user has asked the node to end this run, which is still in progress. */
    bool canceled FIELD(.since = 11);
    /* For a backup whose files are not of one moment: why not, as a phrase. */
    char *inconsistency FIELD(.since = 12);
} RECORD(offsite_run);

/* A job. Its row is created when the job is first requested or run. */
struct offsite_job {
    int64_t id;
    char *name; /* offsite_job_name() */
    char *target;
    enum offsite_kind kind;
    char *item;              /* "" for the state, a prune and the target's drill */
    int64_t requested_index; /* a user waits for a run that begins after this Raft index */
    bool read_all;           /* the requested drill reads all of the repository's data */
    /* The user passed --accept-loss, so the requested run gives up missing snapshots, or disks that
     * are no longer mounted, instead of failing. */
    bool accept_loss FIELD(.since = 11);
    struct offsite_run running;
    struct offsite_run good;   /* the last run that succeeded */
    struct offsite_run failed; /* the last run, if it failed */
    int64_t failures;          /* failed runs in a row */
    int64_t successes;         /* successful runs in total */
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
    bool read_all;                       /* as in struct offsite_job */
    bool accept_loss FIELD(.since = 11); /* as in struct offsite_job */
} RECORD(change_offsite_request);

/* A user wants the runs of these jobs to end. Jobs that are not running are ignored. */
struct change_offsite_cancel {
    char **names; /* offsite_job_name() */
    size_t names_n;
} RECORD(change_offsite_cancel);

/* A node claims all of these jobs, or none. Fails with ERR_BUSY while one of the jobs or a prune is
 * running. The claim of a prune also fails while any other job is running. Runs on nodes that are
 * down or gone are ended first. */
struct change_offsite_begin {
    char *target;
    struct offsite_job_key *jobs;
    size_t jobs_n;
    int64_t node_id;
    /* The claim fails with ERR_CONFLICT if a run of one of the jobs began after this Raft index. */
    int64_t seen_index;
} RECORD(change_offsite_begin);

/* A node reports that the run with the index @run.index has ended. If that is no longer the job's
 * current run, only the rejected snapshots are used. */
struct change_offsite_end {
    char *target;
    struct offsite_job_key job;
    struct offsite_run run; /* the store fills in the times and the node's name */
    char *rejected;         /* a snapshot that the run saved although it failed */
    bool found_damage;
    /* What a check found; damage.index is not set. */
    struct offsite_damage damage FIELD(.since = 11);
    bool repaired;    /* a drill of the damaged target has passed */
    char **forgotten; /* rejected snapshots that a prune has removed (restic forget) */
    size_t forgotten_n;
    struct offsite_job_key *obsolete; /* jobs whose rows are deleted, unless they are running */
    size_t obsolete_n;
    struct offsite_ledger_update ledger FIELD(.since = 11);
    /* This is only a progress report: the run continues, and only @ledger and @obsolete are used.
     * Fails with ERR_CONFLICT if the run is no longer the job's current run. */
    bool interim FIELD(.since = 11);
    /* More snapshots like @rejected. A run that succeeds can have them too, such as its draft. */
    char **also_rejected FIELD(.since = 12);
    size_t also_rejected_n;
} RECORD(change_offsite_end);

/* Return the name of a job's row, "TARGET/KIND/ITEM", as a new string. */
char *offsite_job_name(const char *target, enum offsite_kind kind, const char *item);

/* Get a job's row. Returns ERR_NOTFOUND if the job has never been requested or run. */
int offsite_job_find(struct store *store, const char *target, enum offsite_kind kind,
                     const char *item, struct offsite_job *ret);

/* Return true if a user has asked for a run of @job, and no run has ended since. */
bool offsite_job_is_requested(const struct offsite_job *job);

/* Return the directory under which an item is saved in its snapshots (runtime/restic/restic.h), as
 * a new string. */
char *offsite_path(enum offsite_kind kind, const char *item);

/* Return the name of the item that is saved under @path, as a new string. Returns NULL for an
 * image. */
char *offsite_item_of_path(const char *path);

/* Return true if the snapshot @id, which @cluster made at @time_ms, belongs to the cluster @own or
 * one of its ancestors, and is not in @target->rejected. */
bool offsite_snapshot_counts(const struct offsite_target *target, const char *own, const char *id,
                             const char *cluster, int64_t time_ms);

/* Return the Raft index before which backups of @target have to be made again in full. While the
 * target is damaged, this is the index at which the damage was found. Afterwards it is the index at
 * which the damage was cleared. */
int64_t offsite_resave_index(const struct offsite_target *target);

/* Return the URL of the "rescue target" of @target, as a new string. A rescue target is a new
 * repository in a subdirectory of a damaged repository. It is added as a target when the damage is
 * confirmed. Returns NULL if @target is itself a rescue target. */
char *offsite_rescue_url(const struct offsite_target *target);

/* True when @rescue is the rescue target of @target. */
bool offsite_is_rescue_of(const struct offsite_target *rescue, const struct offsite_target *target);

/* True when one of the targets in @store is the rescue target of @target. */
bool offsite_has_rescue(struct store *store, const struct offsite_target *target);

/* Describe the first @shown backups of @damage for people, as a new string: "shop_db 1a2b3c4d,
 * state 5e6f7a8b and 3 more". */
char *offsite_damage_names(const struct offsite_damage *damage, size_t shown);

/* --- restores --------------------------------------------------------------------------------- */

/*
 * Every operation that replaces a volume's data is a restore, wherever the data comes from. For
 * example, a move is a restore from another node. A restore does its checks and preparations while
 * the tasks still run. The tasks start again whether it succeeds or fails. CLI commands only create
 * the restore's row and watch its progress.
 *
 *     HELD ──► FETCHING ──► EXCHANGING ◄──► LOADING ──► DONE
 *                 │           │  └─────────────────────┘
 *                 └───────────┴──► FAILED
 *
 * If the loading of a database dump is interrupted, the restore begins again with EXCHANGING. A
 * restore that changes nodes, or whose files are lost, begins again with FETCHING.
 * data_operation.h says which node carries out a restore, and which tasks wait.
 */
enum offsite_restore_phase {
    RESTORE_HELD,     /* waiting until the machines of a restored cluster have joined */
    RESTORE_FETCHING, /* the destination's node gets the files, once it has a node */
    RESTORE_EXCHANGING
        WORD("swapping"), /* tasks stop, and the files take the place of the old ones */
    RESTORE_LOADING,      /* one service runs and loads its database dump */
    RESTORE_DONE,
    RESTORE_FAILED, /* given up or canceled; the destination is as it was */
} WORDS(offsite_restore_phase);

/* Where the files come from. Each comment says what data_operation.source holds for that origin.
 */
enum data_origin {
    ORIGIN_BACKUP,   /* the item that was backed up */
    ORIGIN_MOVE,     /* the volume itself, on its old home (volume_move.h) */
    ORIGIN_ARCHIVE,  /* the ID of an upload; the row's @snapshot is its digest, if that is known */
    ORIGIN_SNAPSHOT, /* the name of a snapshot of the volume */
    ORIGIN_OLD_DATA, /* another volume, which holds data that was replaced or left behind */
    /* A change of the volume's number of copies. Such a row is never stored: see
     * volume_operation.h. */
    ORIGIN_CONVERSION,
} WORDS(data_origin);

/* The rollback that a restore is part of (store/deploy/data_rollback.h). The restores of one
 * rollback have the same stack and created_index. */
struct restore_rollback {
    int64_t to;             /* the deploy that the stack returns to; 0: there is no rollback */
    int64_t stack_revision; /* when it was asked for */
    char *by;               /* who asked, as in struct author */
    bool is_applied;        /* all files were fetched, and the services have gone back */
} RECORD(restore_rollback);

struct data_operation {
    int64_t id;
    char *name; /* "KIND/DESTINATION" */
    enum offsite_kind kind;
    char *destination; /* the item of this cluster that is filled */
    char *source;      /* depends on @origin: see enum data_origin */
    char *target;      /* for ORIGIN_BACKUP: the backup target to read from */
    char *snapshot;    /* for ORIGIN_BACKUP: the ID of the snapshot to restore */
    int64_t snapshot_ms;
    enum offsite_method method;
    int64_t bytes; /* of the snapshot; 0: not known */
    char *entry;   /* the only file or directory to restore; "": all */
    char *stack;   /* the stack that is restored as a whole; "": only this item is */
    bool fresh;    /* the destination has no data yet, so its tasks wait from the start */
    char *service; /* the service that loads the dump, "shop.db"; "": only files */
    enum offsite_restore_phase phase;
    bool undoing;    /* in EXCHANGING: the old files are being put back; FAILED follows */
    int64_t node_id; /* the node that carries out the restore; 0: none yet */
    char *storage;   /* the volume's name on that node */
    int64_t percent; /* how far the copying of the files has got */
    char *kept;      /* the volume in which the replaced data is kept */
    char *note;      /* for people: what is left to do */
    char *reason;    /* the reason code of @error */
    char *error;     /* why the last attempt failed */
    int64_t failures;
    int64_t created_ms;
    int64_t updated_ms;
    int64_t created_index;
    int64_t modified_index;
    enum data_origin origin FIELD(.since = 11);
    /* The remaining fields are not used with ORIGIN_BACKUP. */
    int64_t from_node_id FIELD(.since = 11); /* the node that has the source */
    int64_t group FIELD(.since = 11);        /* equal for volumes that move together */
    bool came_along FIELD(.since = 11);      /* the volume moves only because another does */
    bool needs_empty FIELD(.since = 11);     /* fail if the destination already has files */
    int64_t code FIELD(.since = 11);         /* the error code of @error, as sent over the API */
    /* The next two fields are used only when a whole cluster is restored (restored_cluster.h). */
    struct disk_survey survey FIELD(.since = 11);
    /* The row is DONE although nothing was restored, because the node still had newer data. */
    bool survived FIELD(.since = 11);
    int64_t live_task FIELD(.since = 11); /* the task with whose live move the volume goes */
    /* The row stays HELD until a user chooses, because the copy on @node_id has changed without
     * having seen the backup (store/apply/refound/surviving_data.h). */
    bool diverged FIELD(.since = 12);
    struct restore_rollback rollback FIELD(.since = 12);
} RECORD(data_operation);

enum offsite_restore_operation {
    RESTORE_OP_CREATE,  /* create all of @restores, or none */
    RESTORE_OP_RELEASE, /* start the named restores that are HELD; without names, start all */
    RESTORE_OP_REPORT, /* node @node_id updates one row, and gives the modified_index that it saw */
    /* Cancel restores by name, or conversions by destination. A restore that is @fresh is canceled
     * only if the request sets @fresh too. */
    RESTORE_OP_CANCEL,
    RESTORE_OP_REMOVE, /* remove the named rows that have ended; without names, remove all */
    RESTORE_OP_CLAIM,  /* node @node_id takes on the row with this ID */
} WORDS(offsite_restore_operation);

struct change_offsite_restore {
    enum offsite_restore_operation operation;
    /* The node that sends a REPORT or CLAIM. For CREATE, this is the new home of a volume whose
     * home is lost, or 0 to keep the volume's home. */
    int64_t node_id;
    struct data_operation *restores;
    size_t restores_n;
} RECORD(change_offsite_restore);

/* Begin to move @volumes to the node @node_id, together with the volumes that must stay with them.
 * Either all moves begin, or none. */
struct change_volume_move {
    char **volumes;
    size_t volumes_n;
    int64_t node_id;
    bool force;    /* move even if the new node already has files under the volumes' names */
    bool foreseen; /* for a dry run on a copy of the state: the moves complete at once */
} RECORD(change_volume_move);

#endif
