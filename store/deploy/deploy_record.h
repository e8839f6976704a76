/* SPDX-License-Identifier: Apache-2.0 */
/*
 * deploy_record - what one deploy has made of a stack. Part of the state.
 *
 * Each deploy, rollback and automatic update that changes a stack adds a record with the next
 * number. A record has the whole stack, including the services that the deploy left alone, so a
 * rollback needs only that one. Scaling, restarts and updates of secrets add no record: the next
 * deploy writes their result into the record that it replaces. The functions are pure.
 */
#ifndef WHERRY_STORE_DEPLOY_DEPLOY_RECORD_H
#define WHERRY_STORE_DEPLOY_DEPLOY_RECORD_H

#include "store/deploy/deploy_backup.h"
#include "store/model.h"

enum {
    DEPLOY_RECORD_LEVEL = 12,
    /* A stack keeps this many records, as far as they fit into DEPLOY_HISTORY_BYTES. The newest
     * always stays, and so does the one that a rollback would return to. */
    DEPLOY_RECORDS_KEPT = 10,
    DEPLOY_HISTORY_BYTES = 2 << 20,
    DEPLOY_RECORD_BYTES = 8 << 20, /* a larger record is kept without its services */
};

enum deploy_kind {
    KIND_DEPLOY,
    KIND_EDIT, /* a deploy of stored files that somebody has changed in the web UI */
    KIND_AUTOMATIC_UPDATE,
    KIND_ROLLBACK,
    KIND_AUTOMATIC_ROLLBACK,
} WORDS(deploy_kind);

/* What a service's tasks have shown about the spec that it has in a record. */
enum trial_result {
    TRIAL_PENDING, /* it has not shown anything yet */
    TRIAL_FAILED,
    TRIAL_SPARED, /* it had no task to run */
    TRIAL_PASSED,
} WORDS(trial_result);

struct recorded_service {
    char *name;
    int64_t id;
    int64_t revision; /* that the deploy left it at */
    int64_t replicas; /* that the deploy gave it */
    bool is_changed;  /* by this deploy */
    /* The rest is as it was when the next deploy came. */
    struct spec spec;
    enum trial_result trial;
    bool is_migration;
    bool completed; /* it was a one-shot service (store/task/run_once.h) that had ended */
    bool withdrawn; /* as in struct service */
    bool removed;   /* by hand */
} RECORD(recorded_service);

/* What a deploy has read (cluster/api/stored_project.h). */
struct recorded_files {
    struct sealed_project stored;
    /* Instead: an unencrypted struct pasted_source, from a release that had no records. */
    struct bytes source;
    struct stack_inputs inputs;
    /* Set if the files are an earlier deploy's, and do not say what has changed since. */
    bool are_outdated;
} RECORD(recorded_files);

struct deploy_record {
    int64_t id;
    int64_t stack_id;
    char *stack;
    int64_t number; /* from 1 */
    enum deploy_kind kind;
    int64_t restores; /* the number that a rollback has returned to; 0: only some services did */
    /* If one service fails and is rolled back, the others of this deploy go back with it. */
    bool is_atomic;
    bool is_too_large; /* so it has no services */
    struct author author;
    char *project;                     /* where it came from, as in struct stack */
    struct recorded_service *services; /* sorted by name; no one-off commands */
    size_t services_n;
    struct deploy_network *networks; /* the stack's own, by their full names */
    size_t networks_n;
    struct deploy_volume *volumes; /* likewise, with their settings but not their files */
    size_t volumes_n;
    struct recorded_files files;
    int64_t created_ms;
    int64_t created_index;
    int64_t modified_index;
    struct deploy_backup backup; /* of the data as the deploy before had left it */
    bool with_data;              /* it is a rollback that has restored such a backup */
} RECORD(deploy_record);

/* Return the service @name of @record, or NULL. @record may be NULL. */
const struct recorded_service *deploy_record_find(const struct deploy_record *record,
                                                  const char *name);

/* Return true if @record is that of a rollback, automatic or not. */
bool deploy_record_is_rollback(const struct deploy_record *record);

/* Return true if @record has files. */
bool deploy_record_has_files(const struct deploy_record *record);

/* Return true if @a and @b define a service alike. Their replica counts may differ, and so may what
 * the cluster has noted in them, such as restarts. */
bool deploy_record_specs_match(const struct spec *a, const struct spec *b);

/* Return true if a rollback must not run @service again: it is a migration, a job without a
 * schedule, or a one-shot service that had completed. */
bool deploy_record_runs_once(const struct recorded_service *service);

/* Return the worst trial of the services that @record has changed. A spared one counts as passed.
 */
enum trial_result deploy_record_outcome(const struct deploy_record *record);

#endif
