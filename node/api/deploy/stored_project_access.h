/* SPDX-License-Identifier: Apache-2.0 */
/*
 * stored_project_access - who gets to see and to update the stored project of a stack
 * (stored_project.h).
 *
 * It holds the stack's secrets, and an edit can print them. A deployer may read those anyway,
 * unless a service of the stack reaches the host: then the project is for admins. Loop thread.
 */
#ifndef WHERRY_NODE_API_DEPLOY_STORED_PROJECT_ACCESS_H
#define WHERRY_NODE_API_DEPLOY_STORED_PROJECT_ACCESS_H

#include "node/cluster/call/call.h"

/* Encrypt the files of @request that the stack keeps, into the empty @ret. Nothing is kept for a
 * git commit, which is edited in git. */
void stored_files_seal(struct daemon *d, const struct deploy_request *request,
                       struct sealed_project *ret);

/* Add the stored Compose files of @stack, and the names of its other files and variables, to
 * @source. If they cannot be read, or the caller of @c may not see them, set source->problem
 * instead. */
void stored_files_describe(struct api_call *c, const struct stack *stack,
                           struct pasted_source *source);

/* Decrypt the stored project of the stack that order->request names into order->stored, and set
 * order->project. @order owns both. Fails with ERR_NOTFOUND for an unknown stack, ERR_CONFLICT if
 * it was deployed since the request's revision, and ERR_DENIED if only admins may read it. */
int stored_files_open(struct api_call *c, struct pasted_order *order, struct err *err);

#endif
