/* SPDX-License-Identifier: Apache-2.0 */
/*
 * backup_list - print the local and off-site backups for `wherry backup ls`.
 *
 * A target is a place for off-site backups: a restic repository, such as one in an S3 bucket. A job
 * is recurring work for one target, such as backing up one volume. Each successful backup is a
 * snapshot.
 */
#ifndef WHERRY_CLI_BACKUP_BACKUP_LIST_H
#define WHERRY_CLI_BACKUP_BACKUP_LIST_H

#include "cluster/api/api_offsite.h"

struct backup_list_reply;
struct cli;

/* One object of the --json output. It describes either a local backup (a file with the cluster's
 * state on a node's disk) or an off-site backup job. The first fields match struct backup_entry. */
struct backup_row {
    char *node;    /* the node that has the file, or that runs the job */
    char *path;    /* for a local backup, the file's path on that node */
    char *cluster; /* for a local backup, the first digits of the cluster's UUID */
    int64_t at_ms; /* when the file was made or the job last succeeded; 0 if it never did */
    int64_t index; /* for a local backup, the Raft log index of the saved state */
    int64_t size;
    char *kind; /* "local", or a name from enum offsite_kind */
    /* The remaining fields are only for off-site jobs; see struct offsite_job_info. */
    char *target;
    char *name;
    char *stack;
    char *state;
    char *schedule;
    int64_t due_ms;
    char *method;
    char *snapshot;
    char *note;
    char *error;
    char *reason;
    char *waits_for;
} RECORD(backup_row);

/* Fetch the off-site jobs of @target. If @target is NULL, fetch the jobs of all targets, and return
 * an empty list instead of an error if the node is too old or the call fails. */
int backup_list_fetch(struct cli *cli, const char *target, struct offsite_list_reply *ret,
                      struct err *err);

/* Print the sorted @local backups and the @offsite jobs, in the format that @cli selects. If @node
 * is set, only that node's jobs are printed. */
int backup_list_print(struct cli *cli, const struct backup_list_reply *local,
                      const struct offsite_list_reply *offsite, const char *node, struct err *err);

/* Print the snapshots of the stack or volume @name at @target, or at all targets if @target is
 * NULL. If @node is set, print only the snapshots that this node saved. */
int backup_list_snapshots(struct cli *cli, const char *target, const char *name, const char *node,
                          struct err *err);

#endif
