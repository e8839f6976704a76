/* SPDX-License-Identifier: Apache-2.0 */
/*
 * detect_own_removal - find out that we were removed while we were away.
 *
 * A member that is removed while it is down never gets the entry that says so: when it comes back
 * its key is no longer pinned and its connections are refused. Out of contact for a while, it asks
 * the others one after the other, as any stranger may, whether it is a member still. One whose
 * certificate our CA signed is believed, and says no only after it asked the leader for all that
 * was acknowledged: our tasks run elsewhere by now, so ours end.
 */
#ifndef WHERRY_NODE_CLUSTER_MEMBER_DETECT_OWN_REMOVAL_H
#define WHERRY_NODE_CLUSTER_MEMBER_DETECT_OWN_REMOVAL_H

#include <stdint.h>

struct bus_stranger;
struct bytes;
struct daemon;
struct removal_check;

/* Begin: everything happens on the loop of the daemon. */
struct removal_check *removal_check_new(struct daemon *d);

/* Free it. */
void removal_check_free(struct removal_check *e);

/* Ask if it is time; @now_ms is boot time. */
void removal_check_step(struct removal_check *e, int64_t now_ms);

/* Tell @stranger, who has @public_key, whether node @id is a member still. */
void removal_check_answer(struct daemon *d, struct bus_stranger *stranger, int64_t id,
                          const struct bytes *public_key);

#endif
