/* SPDX-License-Identifier: Apache-2.0 */
/*
 * drop_namespace_sharing - removes 'pid: service:NAME' and 'ipc: service:NAME' from a deploy that
 * cannot use them.
 *
 * Release 0.9.0 deployed Compose files with these keys and ignored the keys, so such files must not
 * be refused now. Loop thread.
 */
#ifndef WHERRY_NODE_API_DEPLOY_DROP_NAMESPACE_SHARING_H
#define WHERRY_NODE_API_DEPLOY_DROP_NAMESPACE_SHARING_H

struct caller;
struct deploy_request;
struct store;

/* Remove the sharing of PID and IPC namespaces from @request in two cases: if some node is too old
 * to support it (store/level.h), or if @caller has only the deployer role and the two services do
 * not also share a network namespace. Returns a warning that the caller frees, or NULL if nothing
 * changed. */
char *joined_namespaces_leave_out(struct store *store, const struct caller *caller,
                                  struct deploy_request *request);

#endif
