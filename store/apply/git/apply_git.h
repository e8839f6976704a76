/* SPDX-License-Identifier: Apache-2.0 */
/*
 * apply_git - helpers for applying changes to git sources, and the calls by which deploys and
 * restores update those sources.
 */
#ifndef WHERRY_STORE_APPLY_GIT_APPLY_GIT_H
#define WHERRY_STORE_APPLY_GIT_APPLY_GIT_H

#include "store/apply/apply.h"

/* Before @change is applied: note the commit if it comes from git. ERR_EXISTS if a preview would
 * take over a stack or data that it did not create. */
int git_on_deploy(struct apply *apply, const struct change_stack_deploy *change, struct err *err);

/* Pause all git sources. Call this when a saved state is restored as a new cluster. */
void git_sources_refound(struct apply *apply);

/* Put @row into @state, and delete the token of its deploy. The caller writes the row. */
void git_stack_enter(struct apply *apply, struct git_stack *row, enum git_state state);

/* CI may have pushed an image for @row: retry its commit unless that was applied or is held, or
 * else look for new images. Returns true if the caller has to write the row. */
bool git_stack_look_again(struct apply *apply, struct git_stack *row);

/* Stop the services of the preview of @row, or with @start start them. */
void git_preview_set_running(struct apply *apply, const struct git_stack *row, bool start);

/* Make the commit of @ref the next one that @row deploys, and write the row. */
void git_stack_want(struct apply *apply, struct git_stack *row, const struct git_ref *ref);

/* Create, update and remove the previews of @source to match @branches. Sets source->waiting. */
void git_previews_follow(struct apply *apply, struct git_source *source,
                         const struct git_ref *branches, size_t n);

/* Replace the string at @field with a copy of @text. */
void git_set_text(char **field, const char *text);

#endif
