/* SPDX-License-Identifier: Apache-2.0 */
/*
 * anonymous_volume_advice - the warnings of plan and deploy about data in anonymous volumes and an
 * image's VOLUMEs.
 *
 * Both kinds are called slot volumes, because they belong to a slot: the position of one replica in
 * its service (store/storage/slot_data.h).
 */
#ifndef WHERRY_CLI_SERVICE_ANONYMOUS_VOLUME_ADVICE_H
#define WHERRY_CLI_SERVICE_ANONYMOUS_VOLUME_ADVICE_H

#include <stdbool.h>

struct cli;
struct deploy_request;
struct err;
struct plan_reply;

/* Warn of each service of @request that keeps data in a slot volume, or leaves some behind there.
 * With @ask_images, also look at the images that the node has: the tasks have not run yet. What
 * cannot be found out is left unsaid. With a @plan, mere advice is given only about the services
 * that it creates or updates; data that is left behind or at risk is always named. */
void slot_advice_print(struct cli *cli, const struct deploy_request *request,
                       const struct plan_reply *plan, bool ask_images);

/* Fail unless the cluster can renew anonymous volumes: an older node would ignore the request. */
int slot_advice_check_renew(struct cli *cli, struct err *err);

#endif
