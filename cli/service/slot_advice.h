/* SPDX-License-Identifier: Apache-2.0 */
/*
 * slot_advice - what plan and deploy say about data in anonymous volumes and an image's VOLUMEs.
 */
#ifndef WHERRY_CLI_SERVICE_SLOT_ADVICE_H
#define WHERRY_CLI_SERVICE_SLOT_ADVICE_H

#include <stdbool.h>

struct cli;
struct deploy_request;
struct err;

/* Warn of each service of @request that keeps data in a slot volume, or leaves some behind there.
 * With @ask_images, also look at the images that the node has: the tasks have not run yet. What
 * cannot be found out is left unsaid. */
void slot_advice_print(struct cli *cli, const struct deploy_request *request, bool ask_images);

/* Fail unless the cluster can renew anonymous volumes: an older node would ignore the request. */
int slot_advice_check_renew(struct cli *cli, struct err *err);

#endif
