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
 */
#ifndef WHERRY_CLUSTER_API_API_OFFSITE_RESTORE_H
#define WHERRY_CLUSTER_API_API_OFFSITE_RESTORE_H

#include "base/record/record.h"

/* Which backup. If it is empty, the newest. */
struct backup_selector {
    char *target;   /* "": any */
    char *snapshot; /* an ID, or its start */
    int64_t at_ms;  /* the newest one that is not later */
} RECORD(backup_selector);

struct chosen_backup {
    char *target;
    char *snapshot;
    int64_t time_ms;
    char *method; /* "snapshot", "dump", "stop", "live" or "" */
} RECORD(chosen_backup);

struct restore_info {
    int64_t id;
    char *kind; /* "volume", "file" or "image" */
    char *name;
    char *source;
    char *path;  /* the only one that is restored; "": all */
    char *stack; /* that it is restored with */
    struct chosen_backup backup;
    int64_t size_bytes;
    char *phase;  /* "held", "fetching", "swapping", "loading", "done" or "failed" */
    char *status; /* for people */
    int64_t percent;
    bool waits_for_user; /* to start a service, or to add a node */
    char *node;
    char *service; /* that loads the dump */
    char *kept;    /* the volume on @node with the old files */
    char *note;
    char *reason;
    char *error;
    int64_t failures;
    int64_t created_ms;
    int64_t updated_ms;
    char *origin;       /* "backup", "move", "archive", "snapshot", "old-data" or "conversion" */
    char *from_node;    /* that has the source, unless that is a backup */
    int64_t code;       /* the wire number of @error; 0 for a backup */
    bool no_other_data; /* if it is canceled, tasks start without any */
} RECORD(restore_info);

/* volume.move */
struct volume_move_request {
    char **names; /* of volumes, or else of services or stacks, which stand for their volumes */
    size_t names_n;
    char *to;
    bool force; /* replace files that are there under the same name */
} RECORD(volume_move_request);

/* volume.replace: restore @volume from exactly one of @upload, @snapshot and @old_data, which is on
 * @node. The reply lists no restore if the cluster does not use that node's @volume: then use
 * volume.unpack or snapshot.restore. */
struct volume_replace_request {
    char *node;
    char *volume;
    char *upload;
    char *digest; /* of the upload; "": not known */
    char *snapshot;
    char *old_data;
    bool force;  /* even if it has files */
    char *entry; /* of @old_data, as in struct old_data_info */
} RECORD(volume_replace_request);

/* offsite.restore */
struct volume_restore_request {
    struct backup_selector backup;
    char *volume;
    char *from; /* the volume that was backed up; "": the same */
    char *path; /* in the volume; "": all */
    char *node; /* for a volume without a home that is up */
    bool files_only;
    bool dry_run;
} RECORD(volume_restore_request);

/* offsite.restore_stack */
struct stack_restore_request {
    struct backup_selector backup;
    char *stack;
    char *as;             /* "": the same name */
    bool replace_volumes; /* also those that still exist under the stack's own name */
    bool with_jobs;       /* a copy gets the scheduled jobs */
    bool files_only;
    bool dry_run;
} RECORD(stack_restore_request);

/* The restores or moves that a method has started or lists. */
struct restore_list_reply {
    struct restore_info *restores;
    size_t restores_n;
    struct chosen_backup backup; /* of the volume, or of the state */
    char **services;             /* of the stack, or those that an operation interrupts */
    size_t services_n;
    char **notes; /* what was left out */
    size_t notes_n;
} RECORD(restore_list_reply);

/* offsite.cancel: the operation on a volume, or all restores or conversions of a stack. */
struct restore_cancel_request {
    char *name;
    bool start_empty;
    bool backups; /* if no such operation is active, cancel its running backups and drills */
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
    bool dump;  /* instead of a path */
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
    bool is_directory;  /* it comes as a tar archive */
    int64_t size_bytes; /* of a file */
} RECORD(backup_download_reply);

/* offsite.read, on the node that was asked for the download. Only the last piece can be read again.
 */
struct backup_piece_request {
    char *id;
    int64_t offset;
    bool close; /* give it up */
} RECORD(backup_piece_request);

struct backup_piece_reply {
    struct bytes data; /* may be empty before the end */
    bool end;          /* all has been read, without an error */
} RECORD(backup_piece_reply);

#endif
