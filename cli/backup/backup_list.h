/* SPDX-License-Identifier: Apache-2.0 */
/*
 * backup_list - print the local and off-site backups for `wherry backup ls`.
 */
#ifndef WHERRY_CLI_BACKUP_BACKUP_LIST_H
#define WHERRY_CLI_BACKUP_BACKUP_LIST_H

#include "cluster/api/api_offsite.h"

struct backup_list_reply;
struct cli;

/* One object of --json. It begins with the fields of struct backup_entry. */
struct backup_row {
    char *node;
    char *path;
    char *cluster;
    int64_t at_ms; /* off site: of the last good run; 0: there was none */
    int64_t index;
    int64_t size;
    char *kind; /* "local", or as in enum offsite_kind */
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

/* Fetch the off-site jobs of @target, or with NULL of all. Without @target, a node that is too old
 * or cannot tell gives an empty list. */
int backup_list_fetch(struct cli *cli, const char *target, struct offsite_list_reply *ret,
                      struct err *err);

/* Print the sorted @local backups and the @offsite jobs, as the options of @cli say. With @node,
 * only its jobs. */
int backup_list_print(struct cli *cli, const struct backup_list_reply *local,
                      const struct offsite_list_reply *offsite, const char *node, struct err *err);

/* Print the snapshots of the stack or volume @name at @target, or with NULL at all targets. With
 * @node, only those that it saved. */
int backup_list_snapshots(struct cli *cli, const char *target, const char *name, const char *node,
                          struct err *err);

#endif
