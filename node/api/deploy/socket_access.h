/* SPDX-License-Identifier: Apache-2.0 */
/*
 * socket_access - decide which Docker socket each service of a deploy gets, and tell the
 * user.
 *
 * A service that mounts docker.sock gets either the admin socket, which gives full access to the
 * cluster, or the read-only viewer socket.
 */
#ifndef WHERRY_NODE_API_DEPLOY_SOCKET_ACCESS_H
#define WHERRY_NODE_API_DEPLOY_SOCKET_ACCESS_H

struct deploy_reply;
struct deploy_request;
struct err;
struct plan_reply;
struct store;

/* Decide which Docker socket each service of @request gets, with docker_access_resolve() on its
 * spec. Without a choice, a service that is imported or has been an admin is one. An error names
 * the service. Call this function before the other two. */
int socket_access_resolve(struct store *store, struct deploy_request *request, struct err *err);

/* Add a warning to @reply for each service that gets the admin socket by default, because it did
 * not choose a role. */
void socket_access_warn(const struct deploy_request *request, struct deploy_reply *reply);

/* Add an item to @plan for each service that gets a socket. Pure. */
void socket_access_describe(const struct deploy_request *request, struct plan_reply *plan);

#endif
