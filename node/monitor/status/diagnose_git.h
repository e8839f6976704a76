/* SPDX-License-Identifier: Apache-2.0 */
/*
 * diagnose_git - the findings of `wherry status` about git sources and their previews.
 *
 * A git source is a repository from which the cluster deploys a stack. A preview is an extra stack
 * that is deployed from another branch.
 */
#ifndef WHERRY_NODE_MONITOR_STATUS_DIAGNOSE_GIT_H
#define WHERRY_NODE_MONITOR_STATUS_DIAGNOSE_GIT_H

#include <stdint.h>

struct caller;
struct health_reply;
struct store;

/* Add to @to the findings about the git sources and previews that @caller may see. Each cause gives
 * only one finding. Reads the store; loop thread. */
void diagnose_git(struct store *store, const struct caller *caller, int64_t now_ms,
                  struct health_reply *to);

#endif
