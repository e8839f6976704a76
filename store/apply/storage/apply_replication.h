/* SPDX-License-Identifier: Apache-2.0 */
/*
 * apply_replication - update the copies of replicated volumes when a volume is deployed, moved,
 * restored or removed.
 *
 * Inside store/ only.
 *
 * A replicated volume has a primary copy and a second copy, on two nodes. A conversion changes a
 * volume from one copy to two, or back.
 */
#ifndef WHERRY_STORE_APPLY_STORAGE_APPLY_REPLICATION_H
#define WHERRY_STORE_APPLY_STORAGE_APPLY_REPLICATION_H

#include "store/apply/apply.h"

/* Make @copies the default number of copies for new volumes, and write the row of @cluster. If
 * @copies is 0, nothing changes. */
int apply_replication_set_default(struct apply *apply, struct cluster *cluster, int64_t copies,
                                  struct err *err);

/* Give the volumes of stack @stack_id the copies that @change asks for. Call it after the volumes
 * and services are written; the volumes from id @first_new_id on are new. */
int apply_replication_deploy(struct apply *apply, const struct change_stack_deploy *change,
                             int64_t stack_id, int64_t first_new_id, struct err *err);

/* Request that the primary copy of @volume moves to node @node_id, and write the volume's row. */
int apply_replication_move(struct apply *apply, struct volume *volume, int64_t node_id,
                           struct err *err);

/* Have the nodes delete the copies of @volume. Returns false when there are none, so that the
 * volume's row can be deleted at once. */
bool apply_replication_remove(struct apply *apply, struct volume *volume);

/* Start replicating the volume @name again, if it had two copies before it was restored as an
 * ordinary volume. If the cluster cannot give it two copies, the volume is set to one copy, and the
 * error says why. */
int apply_replication_resume(struct apply *apply, const char *name, struct err *err);

/* Begin the conversion of the volume @name that was waiting for a move or restore. Call this when
 * the move or restore has ended. */
void apply_replication_begin_awaited(struct apply *apply, const char *name);

/* Cancel the conversion of the volume @name, or dismiss a conversion that has failed. The volume
 * keeps the copies that it has, until a deploy asks again. */
int apply_replication_cancel(struct apply *apply, const char *name, struct err *err);

/* Mark the copies of all replicated volumes as untrusted (replication_distrust()), so that no copy
 * is used until a user chooses one. If @forget is true, the old copies are given up and the volumes
 * are created again instead. */
void apply_replication_distrust_all(struct apply *apply, bool forget);

#endif
