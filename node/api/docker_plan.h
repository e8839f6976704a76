/* SPDX-License-Identifier: Apache-2.0 */
/*
 * docker_plan - decide which Docker socket each service of a deploy gets, and tell the user.
 */
#ifndef WHERRY_NODE_API_DOCKER_PLAN_H
#define WHERRY_NODE_API_DOCKER_PLAN_H

struct deploy_reply;
struct deploy_request;
struct err;
struct plan_reply;
struct store;

/* docker_access_resolve() for each service of @request. Call it before the other functions. */
int docker_plan_resolve(struct store *store, struct deploy_request *request, struct err *err);

/* Add a warning to @reply for each service that gets the admin socket without asking for it. */
void docker_plan_warn(const struct deploy_request *request, struct deploy_reply *reply);

/* Add an item to @plan for each service that gets a socket. Pure. */
void docker_plan_describe(const struct deploy_request *request, struct plan_reply *plan);

#endif
