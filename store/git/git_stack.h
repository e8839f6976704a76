/* SPDX-License-Identifier: Apache-2.0 */
/*
 * git_stack - work out the status of git sources and their stacks from their rows. Reads the store.
 *
 * A git source is a repository that a stack is deployed from, and a preview is a temporary stack
 * for one of its branches (git_source.h). Each @row is the struct git_stack that tracks the deploys
 * of one such stack.
 */
#ifndef WHERRY_STORE_GIT_GIT_STACK_H
#define WHERRY_STORE_GIT_GIT_STACK_H

#include "store/store.h"

/* List the rows of the source @name: its own stack and its previews. Free them with
 * record_free_list(). */
void git_stacks_of(struct store *store, const char *name, struct git_stack **ret, size_t *ret_n);

/* If @stack is a preview, return the name of its source as a new string, and otherwise NULL. */
char *git_preview_source(struct store *store, const char *stack);

/* Return whose rights @source has, as a new string: "user ann", "token ci" or "admin". */
char *git_source_rights(const struct git_source *source);

/* Return true if @token may deploy the stack of @source. */
bool git_source_suits(const struct git_source *source, const struct token *token);

/* Get the token whose rights the deploys of @source have. The caller releases *@ret. Fails with
 * ERR_DENIED if that token was revoked or has expired at @now_ms, or is a user who may no longer
 * deploy the stack. */
int git_source_owner(struct store *store, const struct git_source *source, int64_t now_ms,
                     struct token *ret, struct err *err);

enum git_presence {
    GIT_STACK_PRESENT, /* also used if the commit has not been deployed yet */
    GIT_STACK_REMOVED,
    GIT_STACK_TAKEN_OVER,
};

/* Return whether the stack of @row was removed or taken over since its commit was deployed. */
enum git_presence git_stack_presence(struct store *store, const struct git_stack *row);

/* If a service failed with the commit of @row and was rolled back, return a new message that says
 * so. This can happen after the deploy has ended. Returns NULL otherwise, and always for a source
 * without git_source.safe_defaults. */
char *git_stack_rollback(struct store *store, const struct git_stack *row);

/* Return why the stack of @row does not run the commit that was deployed to it, as a new message:
 * it was rolled back, or it is a preview that was stopped to free quota
 * (preview_yield.h). Otherwise return NULL. */
char *git_stack_setback(struct store *store, const struct git_stack *row);

/* If the commit of @row has to wait at @now_ms, return for what, as a new string such as "the job
 * shop.import". Otherwise return NULL. It waits for the jobs and pre_start steps that an earlier
 * commit has begun, because it may stop them halfway. It does not if it is forced, or has waited
 * for half an hour: it may be the fix for work that hangs. */
char *git_stack_awaited_work(struct store *store, const struct git_stack *row, int64_t now_ms);

/* True if @row is a preview that must wait until the commit of its source's own stack is applied.
 * A preview inherits production's grants, and gets what production leaves of the quota. */
bool git_stack_awaits_production(struct store *store, const struct git_stack *row);

/* True if the deploy of the commit of @row is waiting, running, or going to be tried again. Pure.
 */
bool git_stack_is_under_way(const struct git_stack *row);

/* True if a deploy from git looks up the image tag of @spec in its registry again. If @latest is
 * true, that is also done for an explicit ":latest" tag, except on Docker's official images. Pure.
 */
bool git_spec_follows_tag(const struct spec *spec, bool latest);

/* Return the time at which @preview expires. */
int64_t git_preview_expiry_ms(const struct git_source *source, const struct git_stack *preview);

/* True if any replica in the stack @name has anonymous or per-replica volumes. */
bool git_stack_has_slot_data(struct store *store, const char *name);

/* Append to *@names the volumes that the removed @preview created, that still exist, and that
 * nothing else has taken over or mounts. */
void git_preview_volumes(struct store *store, const struct git_stack *preview, char ***names,
                         size_t *names_n);

#endif
