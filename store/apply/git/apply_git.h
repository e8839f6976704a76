/* SPDX-License-Identifier: Apache-2.0 */
/*
 * apply_git - helpers for applying changes to git sources, and the calls by which deploys and
 * restores update those sources.
 *
 * A git source is a repository that a stack is deployed from, and a preview is a temporary stack
 * for one of its branches (store/git/git_source.h). A @row is the stored deploy state of one such
 * stack or preview. @apply is the change to the cluster's state that is being applied.
 */
#ifndef WHERRY_STORE_APPLY_GIT_APPLY_GIT_H
#define WHERRY_STORE_APPLY_GIT_APPLY_GIT_H

#include "store/apply/apply.h"

/* If the deploy @change comes from git, record its commit as deployed. Call this before @change is
 * applied. Fails with ERR_EXISTS if a preview would take over a stack or data that it did not
 * create. */
int apply_git_on_deploy(struct apply *apply, const struct change_stack_deploy *change,
                        struct err *err);

/* Pause all git sources. Call this when a saved state is restored as a new cluster. */
void apply_git_sources_refound(struct apply *apply);

/* Start the running deploys again that have the rights of the token @owner_id, which have changed.
 */
void apply_git_restart_deploys_of(struct apply *apply, int64_t owner_id);

/* Set the state of @row to @state, and delete the temporary token of its running deploy. The caller
 * writes the row. */
void apply_git_stack_enter(struct apply *apply, struct git_stack *row, enum git_state state);

/* Schedule another deploy of @row, because CI may have pushed an image for it. A commit that was
 * not applied is retried, unless it waits for a user to accept a danger that the checks before the
 * deploy found. For an applied commit, the deploy looks for new images. Returns true if the caller
 * has to write the row. */
bool apply_git_stack_look_again(struct apply *apply, struct git_stack *row);

/* Stop the services of the preview of @row, or start them if @start is true. */
void apply_git_preview_set_running(struct apply *apply, const struct git_stack *row, bool start);

/* Make the commit of @ref the next one that @row deploys, and write the row. */
void apply_git_stack_want(struct apply *apply, struct git_stack *row, const struct git_ref *ref);

/* Create, update and remove the previews of @source to match @branches. Sets source->waiting to the
 * number of branches that got no preview. */
void apply_git_previews_follow(struct apply *apply, struct git_source *source,
                               const struct git_ref *branches, size_t n);

/* Replace the string at @field with a copy of @text. */
void apply_git_set_text(char **field, const char *text);

#endif
