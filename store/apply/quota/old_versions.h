/* SPDX-License-Identifier: Apache-2.0 */
/* old_versions - make room in a stack's share of configs and secrets, by giving up its oldest
 * rollbacks. Inside store/ only. */
#ifndef WHERRY_STORE_APPLY_QUOTA_OLD_VERSIONS_H
#define WHERRY_STORE_APPLY_QUOTA_OLD_VERSIONS_H

#include "store/apply/apply.h"

/* Delete the oldest version of a config or secret of @stack that can go, with the revisions and the
 * records of deploys that have it, and say so in an event. A version stays if a service, a task or
 * a rollback of the last deploy needs it, if it is a generated secret, or if a deploy may be about
 * to use it. Returns false if none can go, and below feature level 12. */
bool old_versions_drop_one(struct apply *apply, const char *stack);

#endif
