/* SPDX-License-Identifier: Apache-2.0 */
/*
 * api_offsite_restore - requests and replies of the API methods that restore and move data.
 *
 * The methods, as request -> reply:
 *
 *     offsite.restore        volume_restore_request -> restore_list_reply
 *     offsite.restore_stack  stack_restore_request -> restore_list_reply
 *     offsite.restores       empty -> restore_list_reply
 *     offsite.cancel         restore_cancel_request -> restore_cancel_reply
 *     offsite.files          backup_files_request -> backup_files_reply
 *     offsite.download       backup_files_request -> backup_download_reply
 *     offsite.read           backup_piece_request -> backup_piece_reply
 *     volume.move            volume_move_request -> restore_list_reply
 *     volume.replace         volume_replace_request -> restore_list_reply
 *     volume.operations      empty -> restore_list_reply
 *
 * An "operation" is a restore, a move to another node, or a conversion to or from a volume with two
 * copies. A struct restore_info describes any of them. A backup "target" is a restic repository.
 */
#ifndef WHERRY_CLUSTER_API_API_OFFSITE_RESTORE_H
#define WHERRY_CLUSTER_API_API_OFFSITE_RESTORE_H

#include "base/record/record.h"

/* Selects a backup. If all fields are empty, the newest backup is selected. */
struct backup_selector {
    char *target;   /* the name of a backup target; "": any target */
    char *snapshot; /* a backup's ID, or a prefix of the ID */
    int64_t at_ms;  /* select the newest backup up to this time */
} RECORD(backup_selector);

/* The backup that a selector has selected. */
struct chosen_backup {
    char *target;
    char *snapshot;
    int64_t time_ms;
    char *method; /* "snapshot", "dump", "stop", "live" or "" */
} RECORD(chosen_backup);

/* The state of one restore or move. */
struct restore_info {
    int64_t id;
    char *kind; /* "volume", "file" or "image" */
    char *name; /* the destination */
    char *source;
    char *path;  /* the only path that is restored; "": everything */
    char *stack; /* the stack whose restore this is part of; "": none */
    struct chosen_backup backup;
    int64_t size_bytes;
    /* "held" (until the nodes of a restored cluster have joined), "fetching", "swapping" (new files
     * for old), "loading" (a database dump), "done" or "failed". */
    char *phase;
    char *status; /* the progress, as text for the user */
    int64_t percent;
    bool waits_for_user; /* nothing happens until a user starts a service or adds a node */
    char *node;
    char *service; /* the service that loads the database dump */
    char *kept;    /* the volume on @node with the old files */
    char *note;
    char *reason;
    char *error;
    int64_t failures;
    int64_t created_ms;
    int64_t updated_ms;
    char *origin;    /* "backup", "move", "archive", "snapshot", "old-data" or "conversion" */
    char *from_node; /* the node that has the source data, unless the source is a backup */
    int64_t code;    /* the code of @error, as numbered in the protocol; 0 if @origin is "backup" */
    /* The destination has no usable earlier data, so tasks start empty if the restore is canceled.
     */
    bool no_other_data;
} RECORD(restore_info);

/* volume.move */
struct volume_move_request {
    char **names; /* volume names; a service or stack name stands for its volumes */
    size_t names_n;
    char *to;
    bool force;   /* replace the files of a volume of the same name on node @to */
    bool dry_run; /* reply as if the move had begun, but change nothing */
} RECORD(volume_move_request);

/* volume.replace: restore @volume from a source on @node. Set exactly one of @upload, @snapshot and
 * @old_data (a volume that holds replaced data). If the cluster does not use that node's @volume,
 * the reply lists no restore, and the caller should use volume.unpack or snapshot.restore. */
struct volume_replace_request {
    char *node;
    char *volume;
    char *upload;
    char *digest; /* of the upload; "": not known */
    char *snapshot;
    char *old_data;
    bool force; /* restore even if @volume is not empty */
    /* The only path of the volume that @old_data holds. From VOLUME_REPLACE_ENTRY_LEVEL on, the
     * daemon knows that path, and refuses another. */
    char *entry;
} RECORD(volume_replace_request);

enum {
    VOLUME_REPLACE_ENTRY_LEVEL = 12,
};

/* offsite.restore */
struct volume_restore_request {
    struct backup_selector backup;
    char *volume;
    char *from;      /* the volume that was backed up; "": @volume itself */
    char *path;      /* the path in the volume to restore; "": everything */
    char *node;      /* the node to restore to, unless the volume is already on a node that is up */
    bool files_only; /* restore a database's files instead of its dump */
    bool dry_run;
} RECORD(volume_restore_request);

/* offsite.restore_stack */
struct stack_restore_request {
    struct backup_selector backup;
    char *stack;
    char *as; /* the name of the restored stack; "": its original name */
    /* When restoring under the original name, also replace volumes that still exist. */
    bool replace_volumes;
    bool with_jobs;  /* include the scheduled jobs when restoring under another name */
    bool files_only; /* restore a database's files instead of its dump */
    bool dry_run;
} RECORD(stack_restore_request);

/* The restores or moves that a method has started or lists. */
struct restore_list_reply {
    struct restore_info *restores;
    size_t restores_n;
    struct chosen_backup backup; /* the backup of the volume, or of the cluster's state */
    char **services; /* the stack's services, or the services that an operation interrupts */
    size_t services_n;
    char **notes; /* what was left out */
    size_t notes_n;
} RECORD(restore_list_reply);

/* offsite.cancel: cancel the operation on the volume @name, or all restores or conversions of the
 * stack @name. */
struct restore_cancel_request {
    char *name;
    bool start_empty; /* cancel even if tasks then start with an empty volume */
    /* If no such operation is active, cancel the running backups and restore tests of @name. */
    bool backups;
} RECORD(restore_cancel_request);

struct restore_cancel_reply {
    int64_t unused; /* releases up to 0.10.0 replied with struct empty */
    char **backups; /* the jobs that were canceled, as "TARGET/KIND/ITEM" */
    size_t backups_n;
} RECORD(restore_cancel_reply);

/* offsite.files and offsite.download */
struct backup_files_request {
    struct backup_selector backup;
    char *volume;
    char *path; /* "": the whole volume */
    bool dump;  /* get the database dump instead of @path */
} RECORD(backup_files_request);

struct backup_file_info {
    char *name;
    char *type; /* "file", "dir", "symlink", ... */
    int64_t size_bytes;
    int64_t modified_ms;
} RECORD(backup_file_info);

struct backup_files_reply {
    struct chosen_backup backup;
    struct backup_file_info *files;
    size_t files_n;
} RECORD(backup_files_reply);

struct backup_download_reply {
    struct chosen_backup backup;
    char *id;
    bool is_directory;  /* a directory is sent as a tar archive */
    int64_t size_bytes; /* set only for a file */
} RECORD(backup_download_reply);

/* offsite.read: read the next piece of a download. Call it on the node that answered
 * offsite.download. Only the last piece can be read again.
 */
struct backup_piece_request {
    char *id;
    int64_t offset;
    bool close; /* abandon the download */
} RECORD(backup_piece_request);

struct backup_piece_reply {
    struct bytes data; /* may be empty before the end */
    bool end;          /* all has been read, without an error */
} RECORD(backup_piece_reply);

#endif
