/* SPDX-License-Identifier: Apache-2.0 */
/*
 * joined_namespaces - removes 'pid: service:NAME' and 'ipc: service:NAME' from a deploy that cannot
 * use them.
 *
 * Release 0.9.0 deployed such files without the sharing, so they must not be refused now. Loop
 * thread.
 */
#ifndef WHERRY_NODE_API_DEPLOY_JOINED_NAMESPACES_H
#define WHERRY_NODE_API_DEPLOY_JOINED_NAMESPACES_H

struct caller;
struct deploy_request;
struct store;

/* Take the sharing out of @request if the cluster's feature level is too low for it, or if @caller
 * is a deployer and the services have networks of their own. Returns a warning that the caller
 * frees, or NULL if nothing changed. */
char *joined_namespaces_leave_out(struct store *store, const struct caller *caller,
                                  struct deploy_request *request);

#endif
