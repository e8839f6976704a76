/* SPDX-License-Identifier: Apache-2.0 */
/*
 * rescue - adds a "rescue target": a second repository that receives new backups
 * when the repository of a backup target is damaged.
 *
 * restic never uploads data that its index lists, not even with --force. So until a person has
 * repaired a repository, a new backup there needs the same damaged data as the old ones. A new
 * repository does not depend on that data. The rescue target is an ordinary target with the same
 * credentials, recovery key and settings, and stays until a user removes it.
 *
 * @claim is always the running test restore that found the damage (claim.h).
 *
 *     rescue_is_possible()   loop thread
 *     rescue_create()        from a claim_work_cb
 *     rescue_add()           loop thread
 */
#ifndef WHERRY_NODE_BACKUP_OFFSITE_RESCUE_H
#define WHERRY_NODE_BACKUP_OFFSITE_RESCUE_H

#include "node/backup/offsite/claim.h"

/* Return true if a rescue target can be added for the target of @claim. That requires that the
 * target is not a rescue target itself, that no rescue target has been added for this damage, and
 * that the name "TARGET-rescue" is free. */
bool rescue_is_possible(const struct claim *claim);

/* Create the rescue repository, or open it if it exists from earlier damage. Put its ID into
 * @ret_id. */
int rescue_create(const struct claim *claim, char ret_id[RESTIC_ID_SIZE], struct err *err);

/* Propose adding the repository @id to the cluster as the rescue target. A failure is logged, and
 * the next test restore tries again. */
void rescue_add(const struct claim *claim, const char *id);

#endif
