/* SPDX-License-Identifier: Apache-2.0 */
/*
 * git_describe - describes git sources (repositories from which stacks are deployed) for
 * users. Reads the store; loop thread.
 */
#ifndef WHERRY_NODE_MONITOR_STATUS_GIT_DESCRIBE_H
#define WHERRY_NODE_MONITOR_STATUS_GIT_DESCRIBE_H

#include "cluster/api/api.h"

struct store;

/* Fill @ret with a description of @source. The caller releases @ret. If @with_logs is true, include
 * the output of the last deploys. */
void git_describe_source(struct store *store, const struct git_source *source, int64_t now_ms,
                         bool with_logs, struct git_source_info *ret);

/* Set info->git_commit and info->git_error if the service's stack is deployed from git. */
void git_describe_service(struct store *store, int64_t now_ms, struct service_info *info);

/* If the commit of @row is pending and there is no place for its deploy, return what
 * git_queue_obstacle() says. Otherwise return NULL. */
const char *git_describe_queueing(struct store *store, const struct git_stack *row, int64_t now_ms);

/* If the stack that was deployed from git for @row has since been removed or deployed from
 * elsewhere, return a message that says so, which the caller frees. Otherwise return NULL. */
char *git_describe_absence(struct store *store, const struct git_stack *row);

#endif
