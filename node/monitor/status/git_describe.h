/* SPDX-License-Identifier: Apache-2.0 */
/*
 * git_describe - git sources as users see them. Reads the store; loop thread.
 */
#ifndef WHERRY_NODE_MONITOR_STATUS_GIT_DESCRIBE_H
#define WHERRY_NODE_MONITOR_STATUS_GIT_DESCRIBE_H

#include "cluster/api/api.h"

struct store;

/* Fill @ret, which the caller releases. @with_logs: with the output of the last deploys. */
void git_describe_source(struct store *store, const struct git_source *source, int64_t now_ms,
                         bool with_logs, struct git_source_info *ret);

/* Set git_commit and git_error of @info, if its stack comes from git. */
void git_describe_service(struct store *store, int64_t now_ms, struct service_info *info);

/* Why the commit that @row has deployed no longer runs, as a new string; NULL if it does. */
char *git_describe_absence(struct store *store, const struct git_stack *row);

#endif
