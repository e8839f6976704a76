/* SPDX-License-Identifier: Apache-2.0 */
/*
 * offsite_rights - checks which backup jobs a deployer (a token with the role that may deploy
 * stacks) may request. Pure functions; loop thread.
 */
#ifndef WHERRY_NODE_SECURITY_AUTH_OFFSITE_RIGHTS_H
#define WHERRY_NODE_SECURITY_AUTH_OFFSITE_RIGHTS_H

#include "node/security/auth/rights.h"

/* Check the backup jobs that @change requests. Returns ERR_DENIED if a job prunes or verifies
 * backups, or backs up anything outside the stacks of the caller's token. */
int offsite_rights_check(struct store *store, const struct caller *caller,
                         const struct change_offsite_request *change, struct err *err);

/* Returns ERR_DENIED if a token that is limited to stacks deploys a new backup schedule whose runs
 * are too close together. A schedule that is already deployed is accepted. */
int offsite_rights_check_deploy(struct store *store, const struct caller *caller,
                                const struct change_stack_deploy *change, struct err *err);

#endif
