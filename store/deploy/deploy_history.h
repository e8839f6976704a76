/* SPDX-License-Identifier: Apache-2.0 */
/*
 * deploy_history - the records of one stack's deploys (deploy_record.h), and which of them a
 * rollback returns to.
 *
 *     cleanup_history struct deploy_history history = deploy_history_read(store, &stack, now_ms);
 *
 * These functions only read the store, so they may be called while a change is applied.
 */
#ifndef WHERRY_STORE_DEPLOY_DEPLOY_HISTORY_H
#define WHERRY_STORE_DEPLOY_DEPLOY_HISTORY_H

#include "store/store.h"

struct deploy_history {
    struct deploy_record *records; /* the oldest first */
    size_t n;
};

/* Return the history of @stack. Its newest record has the services as they are at the wall-clock
 * time @now_ms. If no record is stored, the history is worked out from the services' revisions, and
 * its records have the ID 0. A stack without services may have an empty history. */
struct deploy_history deploy_history_read(struct store *store, const struct stack *stack,
                                          int64_t now_ms);

/* Free the records of @history. */
void deploy_history_release(struct deploy_history *history);
#define cleanup_history __attribute__((cleanup(deploy_history_release)))

/* Return the newest record, or NULL if there is none. */
const struct deploy_record *deploy_history_last(const struct deploy_history *history);

/* Return the record that has @number, or NULL if it is not kept. */
const struct deploy_record *deploy_history_find(const struct deploy_history *history,
                                                int64_t number);

/* Return the record that is kept before @record, or NULL. */
const struct deploy_record *deploy_history_before(const struct deploy_history *history,
                                                  const struct deploy_record *record);

/* Return @record, or for a rollback the deploy that it stands for: the one that it has returned to,
 * or the one of which it has undone a part. Returns NULL if that is not kept. */
const struct deploy_record *deploy_history_origin(const struct deploy_history *history,
                                                  const struct deploy_record *record);

/* Return the first service that a rollback to @record would restore, or whose migration it would
 * rely on, although that had not worked there. Returns NULL if all had. */
const struct recorded_service *deploy_history_find_failure(const struct deploy_history *history,
                                                           const struct deploy_record *record);

/* Return the record that undoes the last deploy: the newest one before it that had worked, and was
 * not itself undone. Returns NULL if there is none. */
const struct deploy_record *deploy_history_target(const struct deploy_history *history);

/* Return the record that would undo @record, likewise. */
const struct deploy_record *deploy_history_target_of(const struct deploy_history *history,
                                                     const struct deploy_record *record);

/* Return true if @record must be kept: it is the last, or a rollback of the last would need it. */
bool deploy_history_needs(const struct deploy_history *history, const struct deploy_record *record);

#endif
