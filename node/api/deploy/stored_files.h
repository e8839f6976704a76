/* SPDX-License-Identifier: Apache-2.0 */
/*
 * stored_files - controls who may read and update the stored project of a stack
 * (stored_project.h).
 *
 * The stored project is an encrypted copy of the files that the stack was deployed from. It
 * contains the stack's secrets, and whoever can edit it can reveal them. A user with the deployer
 * role may read these secrets anyway, and so gets access. But if a service of the stack has access
 * to the host, only admins may read the project. Loop thread.
 */
#ifndef WHERRY_NODE_API_DEPLOY_STORED_FILES_H
#define WHERRY_NODE_API_DEPLOY_STORED_FILES_H

#include "node/cluster/call/call.h"

/* Encrypt the project files of @request into change->stored, which is empty and which the caller
 * releases. Nothing is stored for a deploy from git, whose files are edited in git. If pasted files
 * cannot be encrypted, change->source borrows their Compose file from the empty @text. */
void stored_files_attach(struct daemon *d, const struct deploy_request *request, struct buf *text,
                         struct change_stack_deploy *change);

/* Fill the empty @source with the files of the current deploy of @stack. For one from the command
 * line, that is its Compose files and the names of the rest. If they cannot be read, or the caller
 * of @c may not see them, set source->problem instead. */
void stored_files_describe(struct api_call *c, const struct stack *stack,
                           struct pasted_source *source);

/* Decrypt the stored project of the stack that order->request names into order->stored, and set
 * order->project. @order is the request for the child process that applies an edit from the web UI,
 * and owns both. Fails with ERR_NOTFOUND for an unknown stack, ERR_CONFLICT if the stack was
 * deployed again after the request's revision, and ERR_DENIED if only admins may read the project.
 */
int stored_files_open(struct api_call *c, struct pasted_order *order, struct err *err);

/* Fill the empty @reply with all files and variables of @record. Fails with ERR_NOTFOUND if it has
 * none, and with ERR_DENIED if only admins may read them. */
int stored_files_export(struct api_call *c, const struct deploy_record *record,
                        struct stack_files_reply *reply, struct err *err);

#endif
