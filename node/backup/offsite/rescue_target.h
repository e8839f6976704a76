/* SPDX-License-Identifier: Apache-2.0 */
/*
 * rescue_target - a second repository for the backups of a damaged target.
 *
 * restic never uploads data that its index lists, also not with --force. So until a person has
 * repaired a repository, a new backup there needs the same damaged data as the old ones. A new
 * repository needs none of it. It is an ordinary target with the same credentials, recovery key and
 * settings, and stays until a user removes it.
 *
 *     rescue_is_possible()   loop thread
 *     rescue_create()        from a claim_work_cb
 *     rescue_add()           loop thread
 */
#ifndef WHERRY_NODE_BACKUP_OFFSITE_RESCUE_TARGET_H
#define WHERRY_NODE_BACKUP_OFFSITE_RESCUE_TARGET_H

#include "node/backup/offsite/job_claim.h"

/* True when the target of @claim can get a rescue target: it is not a rescue target itself, has not
 * had one for this damage, and the name is free. */
bool rescue_is_possible(const struct claim *claim);

/* Create the repository, or open the one from an earlier damage, and return its ID. */
int rescue_create(const struct claim *claim, char ret_id[RESTIC_ID_SIZE], struct err *err);

/* Propose the target for the repository @id. A failure is logged, and the next drill tries again.
 */
void rescue_add(const struct claim *claim, const char *id);

#endif
