/* SPDX-License-Identifier: Apache-2.0 */
/*
 * git_listing - parses the output of `git ls-remote --symref` for a git source (a repository that
 * the cluster deploys from). The server's text is untrusted. Pure; any thread.
 */
#ifndef WHERRY_NODE_AUTOMATION_GIT_GIT_LISTING_H
#define WHERRY_NODE_AUTOMATION_GIT_GIT_LISTING_H

#include "store/git/git_source.h"

/* Parse @text, and set report->ref to the branch or tag to deploy, report->branches to the branches
 * that get a preview (a temporary stack of their own), and report->listing to a digest of both
 * fields. On failure set only report->problem. @report owns the results. It is a failure if the
 * branch or tag of @settings is missing, so that such a listing cannot remove previews. @row is the
 * stack that the source deploys. */
void git_listing_read(const char *text, const struct git_settings *settings,
                      const struct git_stack *row, struct change_git_report *report);

#endif
