/* SPDX-License-Identifier: Apache-2.0 */
/*
 * git_state - work out the status of git sources and their stacks from their rows. Reads the store.
 */
#ifndef WHERRY_STORE_GIT_GIT_STATE_H
#define WHERRY_STORE_GIT_GIT_STATE_H

#include "store/store.h"

/* The rows of the source @name: its own stack and its previews. Free with record_free_list(). */
void git_stacks_of(struct store *store, const char *name, struct git_stack **ret, size_t *ret_n);

/* If @stack is a preview, return the name of its source as a new string, and otherwise NULL. */
char *git_preview_source(struct store *store, const char *stack);

/* ERR_DENIED, with what to do, if the token of @source is revoked or has expired at @now_ms.
 * Otherwise *@ret, which the caller releases, has the rights that it deploys with. */
int git_source_owner(struct store *store, const struct git_source *source, int64_t now_ms,
                     struct token *ret, struct err *err);

enum git_presence {
    GIT_STACK_PRESENT, /* or it has not been deployed yet */
    GIT_STACK_REMOVED,
    GIT_STACK_TAKEN_OVER,
};

/* What has become of the stack of @row since its commit was deployed. */
enum git_presence git_stack_presence(struct store *store, const struct git_stack *row);

/* If the source of @row has the safe defaults, and a service was rolled back from its commit for a
 * failure, return that as a new message. This can happen after the deploy has ended. Otherwise
 * return NULL. */
char *git_stack_rollback(struct store *store, const struct git_stack *row);

/* Return why the stack of @row does not run the commit that was deployed to it, as a new message:
 * it was rolled back, or it is a preview that was stopped to free quota (preview_yield.h).
 * Otherwise return NULL. */
char *git_stack_setback(struct store *store, const struct git_stack *row);

/* True if a deploy from git looks up the tag of @spec again. With @latest that includes a tag that
 * is written as "latest", unless it is one of Docker's official images. Pure. */
bool git_spec_follows_tag(const struct spec *spec, bool latest);

/* When the time of @preview is up. */
int64_t git_preview_expiry_ms(const struct git_source *source, const struct git_stack *preview);

/* True if any slot of the stack @name has data. */
bool git_stack_has_slot_data(struct store *store, const char *name);

/* Append the volumes that the removed @preview made, that still exist, and that nothing else has
 * taken over or mounts. */
void git_preview_volumes(struct store *store, const struct git_stack *preview, char ***names,
                         size_t *names_n);

#endif
