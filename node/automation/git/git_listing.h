/* SPDX-License-Identifier: Apache-2.0 */
/*
 * git_listing - parses the output of `git ls-remote --symref` for a git source. The server's text
 * is untrusted. Pure; any thread.
 */
#ifndef WHERRY_NODE_AUTOMATION_GIT_GIT_LISTING_H
#define WHERRY_NODE_AUTOMATION_GIT_GIT_LISTING_H

#include "store/git/git_source.h"

/* Set ref, branches and listing of @report from @text, or else its problem. A listing without the
 * source's own branch or tag is a problem, so that it cannot remove previews. @row is the source's
 * own stack. */
void git_listing_read(const char *text, const struct git_settings *settings,
                      const struct git_stack *row, struct change_git_report *report);

#endif
