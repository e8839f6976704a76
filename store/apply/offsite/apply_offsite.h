/* SPDX-License-Identifier: Apache-2.0 */
/*
 * apply_offsite - helpers for applying changes to off-site backups and restores
 * (store/offsite/offsite.h), and the calls by which other changes update those rows.
 */
#ifndef WHERRY_STORE_APPLY_OFFSITE_APPLY_OFFSITE_H
#define WHERRY_STORE_APPLY_OFFSITE_APPLY_OFFSITE_H

#include "store/apply/apply.h"

/* Get the target called @name. ERR_NOTFOUND with a message for users. */
int offsite_target_get(struct apply *apply, const char *name, struct offsite_target *ret,
                       struct err *err);

/* Refuse a @schedule that is not empty, OFFSITE_OFF or valid by base/time/cron.h. */
int offsite_schedule_check(const char *schedule, struct err *err);

/* Refuse spec->backup of the service @object if it is invalid. */
int backup_spec_validate(const struct spec *spec, const char *object, struct err *err);

/* Empty the targets' ledgers in a restored state, whose cluster may have pruned after saving it. */
void offsite_targets_clear_ledgers(struct apply *apply);

/* True while a restore needs @target. */
bool offsite_restore_reads(struct apply *apply, const char *target);

/* Write @row, with an event if it has ended. */
void offsite_restore_save(struct apply *apply, struct offsite_restore *row);

/* Apply @change, in which a node takes on a restore (RESTORE_OP_CLAIM) or reports its progress.
 * Fails with ERR_CONFLICT if the restore has ended. */
int offsite_restore_progress(struct apply *apply, const struct change_offsite_restore *change,
                             struct err *err);

/* Keep the files that the last deploy sent from overwriting those that @row restores, unless that
 * deploy came after the restore was created. */
void offsite_restore_keep_files(struct apply *apply, const struct offsite_restore *row);

/* Delete the rows that ended a week ago. */
void offsite_restores_forget_ended(struct apply *apply);

/* Take the moves of @group to their next phase, if all of them are ready for it. */
void volume_move_advance(struct apply *apply, int64_t group);

/* Give up the moves of @group. */
void volume_move_fail(struct apply *apply, int64_t group, const struct err *why);

/* @node is down or is being removed. Give up the moves that need it, and the restores from other
 * origins than a backup that have not touched their volume yet. */
void offsite_restores_on_node_lost(struct apply *apply, const struct node *node);

/* @volume is being removed, so its restore fails. */
void offsite_restore_on_volume_removed(struct apply *apply, const char *volume);

/* @node is being removed, and has lost its volumes. Its restores fail, unless tasks wait for them:
 * those begin again elsewhere. */
void offsite_restores_on_node_removed(struct apply *apply, const struct node *node);

/* Start the restores that were waiting for @stack, which has just been deployed. */
void offsite_restores_on_deploy(struct apply *apply, const char *stack);

#endif
