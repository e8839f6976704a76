/* SPDX-License-Identifier: Apache-2.0 */
/*
 * service_loop - act on a stack one service at a time, as a cluster of 0.11.0 or earlier needs it.
 * A later one does this itself, in one change (cluster/api/api_stack.h).
 *
 * These functions block. Their results are appended to what the caller passes.
 */
#ifndef WHERRY_CLI_LEGACY_SERVICE_LOOP_H
#define WHERRY_CLI_LEGACY_SERVICE_LOOP_H

#include "cli/common/cli.h"

/* Do what the API method stack.act does. This also takes the actions "pause" and "resume". */
int service_loop_act(struct cli *cli, const struct stack_act_request *request,
                     struct stack_act_reply *reply, struct err *err);

/* The services that a rollback takes back. */
struct service_loop {
    struct deployed_service *services; /* with the revisions to return to; 0: the default */
    size_t services_n;
    struct service_list_reply stack; /* its services before the choice; empty for one service */
} RECORD(service_loop);

/* Fill the empty @loop for the rollback @request, and add its findings to @plan. With @strict, fail
 * if they cannot be had. */
int service_loop_plan_rollback(struct cli *cli, const struct rollback_request *request, bool strict,
                               struct service_loop *loop, struct plan_reply *plan, struct err *err);

/* Roll the services of @loop back, without waiting for their tasks. */
int service_loop_roll_back(struct cli *cli, const struct service_loop *loop, struct err *err);

#endif
