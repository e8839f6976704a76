/* SPDX-License-Identifier: Apache-2.0 */
/*
 * slot_advice - the warnings of plan and deploy about data in anonymous volumes and an
 * image's VOLUMEs.
 *
 * Both kinds are called slot volumes, because they belong to a slot: the position of one replica in
 * its service (store/storage/slot_data.h). That is why the functions are named
 * slot_advice_*.
 */
#ifndef WHERRY_CLI_SERVICE_SLOT_ADVICE_H
#define WHERRY_CLI_SERVICE_SLOT_ADVICE_H

struct cli;
struct deploy_request;
struct err;
struct plan_reply;

/* Print a warning for each service of @request that keeps data in a slot volume. Set @ask_images if
 * the tasks have not run yet: the VOLUMEs are then read from the images that the node has. If a
 * lookup fails, its warning is omitted. If @plan is given, only the services that it creates or
 * updates get one. The daemon tells of data that is left behind (node/plan/slot_changes.h). */
void slot_advice_print(struct cli *cli, const struct deploy_request *request,
                       const struct plan_reply *plan, bool ask_images);

/* Print a warning for each service of @request whose old and new task would write to the same
 * storage, because it starts first and has no slot volume that prevents that. Call it before the
 * rollout. */
void slot_advice_print_writers(struct cli *cli, const struct deploy_request *request);

/* Fail unless the cluster can renew anonymous volumes: an older node would ignore the request. */
int slot_advice_check_renew(struct cli *cli, struct err *err);

#endif
