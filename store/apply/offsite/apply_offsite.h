/* SPDX-License-Identifier: Apache-2.0 */
/*
 * apply_offsite - helpers for applying changes to off-site backups and restores
 * (store/offsite/offsite.h), and the calls by which other changes update those rows.
 *
 * @apply is the change to the cluster's state that is being applied, and a @row is the stored
 * record of one restore. A target is a repository that backups are sent to. The move of a volume to
 * another node is stored as a restore too. Volumes that move together form a group.
 */
#ifndef WHERRY_STORE_APPLY_OFFSITE_APPLY_OFFSITE_H
#define WHERRY_STORE_APPLY_OFFSITE_APPLY_OFFSITE_H

#include "store/apply/apply.h"

/* Get the target called @name. If it does not exist, fail with ERR_NOTFOUND and a message for
 * users. */
int apply_offsite_target_get(struct apply *apply, const char *name, struct offsite_target *ret,
                             struct err *err);

/* Fail unless @schedule is empty, OFFSITE_OFF or a valid cron expression (base/time/cron.h). */
int apply_offsite_schedule_check(const char *schedule, struct err *err);

/* Fail if spec->backup is invalid. @object names the service in the message. */
int backup_spec_validate(const struct spec *spec, const char *object, struct err *err);

/* Empty each target's ledger (store/offsite/offsite_ledger.h), the record of the backups that
 * it should contain. Call this for a restored state, because the old cluster may have pruned
 * backups after it saved the state. */
void apply_offsite_targets_clear_ledgers(struct apply *apply);

/* True while a restore needs @target. */
bool apply_offsite_restore_reads(struct apply *apply, const char *target);

/* Write @row, and an event if the restore has ended. */
void apply_offsite_restore_save(struct apply *apply, struct data_operation *row);

/* Apply @change, in which a node takes on a restore (RESTORE_OP_CLAIM) or reports its progress.
 * Fails with ERR_CONFLICT if the restore has ended. */
int apply_offsite_restore_progress(struct apply *apply, const struct change_offsite_restore *change,
                                   struct err *err);

/* Make sure that the project files of the last deploy do not overwrite the files that @row
 * restores. Does nothing if that deploy came after the restore was created. */
void apply_offsite_restore_keep_files(struct apply *apply, const struct data_operation *row);

/* Delete the rows of restores that ended more than a week ago. */
void apply_offsite_restores_forget_ended(struct apply *apply);

/* Advance the volume moves of @group to their next phase, if all of them are ready for it. */
void volume_move_advance(struct apply *apply, int64_t group);

/* Begin to move the named volumes of @service to @node_id, with the live move of its @task. This
 * sets task->move_group, unless there are no such volumes. */
int volume_move_begin_live(struct apply *apply, const struct service *service, struct task *task,
                           int64_t node_id, struct err *err);

/* Check that the volume moves of @group are at the end of @phase, and may go on. */
int volume_move_check(struct apply *apply, int64_t group, enum offsite_restore_phase phase,
                      struct err *err);

/* Take the volume moves of @group to their next phase, unless their node has been removed. */
void volume_move_go_on(struct apply *apply, int64_t group);

/* Return true if a task may be running on the copy that @row has made. Then only its live move can
 * end @row. */
bool volume_move_is_decided(struct apply *apply, const struct data_operation *row);

/* Mark the volume moves of @group as failed, with the error @why. */
void volume_move_fail(struct apply *apply, int64_t group, const struct err *why);

/* Fail the moves that need @node, which is down or is being removed. Also fail its restores from an
 * archive, a snapshot or old data, if they have not changed their volume yet. */
void apply_offsite_restores_on_node_lost(struct apply *apply, const struct node *node);

/* Fail the active restore of @volume, which is being removed. */
void apply_offsite_restore_on_volume_removed(struct apply *apply, const char *volume);

/* Fail the restores on @node, which is being removed and has lost its volumes. A restore that tasks
 * are waiting for begins again on another node instead. */
void apply_offsite_restores_on_node_removed(struct apply *apply, const struct node *node);

/* Start the restores that were waiting for @stack, which has just been deployed. */
void apply_offsite_restores_on_deploy(struct apply *apply, const char *stack);

#endif
