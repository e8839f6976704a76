/* SPDX-License-Identifier: Apache-2.0 */
/*
 * offsite_rights - which backup jobs a deployer may request. Pure functions; loop thread.
 */
#ifndef WHERRY_NODE_SECURITY_AUTH_OFFSITE_RIGHTS_H
#define WHERRY_NODE_SECURITY_AUTH_OFFSITE_RIGHTS_H

#include "node/security/auth/rights.h"

/* ERR_DENIED for a prune or a drill, and for a backup of what is not in the token's stacks. */
int offsite_rights_check(struct store *store, const struct caller *caller,
                         const struct change_offsite_request *change, struct err *err);

/* Returns ERR_DENIED if a token that is limited to stacks deploys a new backup schedule whose runs
 * are too close together. A schedule that is deployed already may stay. */
int offsite_rights_check_deploy(struct store *store, const struct caller *caller,
                                const struct change_stack_deploy *change, struct err *err);

#endif
