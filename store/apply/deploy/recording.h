/* SPDX-License-Identifier: Apache-2.0 */
/*
 * recording - write the record of a deploy (store/deploy/deploy_record.h). Inside store/ only.
 *
 *     cleanup_recording struct recording recording = recording_begin(apply, name);
 *     ... change the stack ...
 *     recording_end(apply, &recording, change);
 *
 * Below feature level 12 these functions do nothing.
 */
#ifndef WHERRY_STORE_APPLY_DEPLOY_RECORDING_H
#define WHERRY_STORE_APPLY_DEPLOY_RECORDING_H

#include "store/apply/apply.h"
#include "store/deploy/deploy_history.h"

struct recording {
    const char *stack;            /* NULL: nothing is recorded */
    struct deploy_history before; /* its last record says how the deploy before has ended */
};

/* Note how the stack called @stack, which need not exist, is before a change. The result borrows
 * @stack. */
struct recording recording_begin(struct apply *apply, const char *stack);

/* Add the record of @change, or of an automatic update if that is NULL, and drop the records that
 * are over the limits. A deploy that has changed nothing only renews the last record's files. */
void recording_end(struct apply *apply, struct recording *recording,
                   const struct change_stack_deploy *change);

/* Store in the last record whether @service has worked, because a person is about to remove it. */
void recording_note_removal(struct apply *apply, const struct service *service);

/* Free what @recording owns. */
void recording_release(struct recording *recording);
#define cleanup_recording __attribute__((cleanup(recording_release)))

/* Give every stack the records that its revisions suggest, and move its stored files there. */
void recording_migrate(struct apply *apply);

/* Delete the records of the stack @stack_id. */
void recording_delete_all(struct apply *apply, int64_t stack_id);

#endif
