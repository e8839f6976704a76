/* SPDX-License-Identifier: Apache-2.0 */
/*
 * dependents_first - the order in which to ask for services to stop.
 *
 * The scheduler keeps a service running for those of its dependents that are already stopping
 * (scheduler/rollout/stop_order.h), so it must hear of them first.
 */
#ifndef WHERRY_CLI_SERVICE_DEPENDENTS_FIRST_H
#define WHERRY_CLI_SERVICE_DEPENDENTS_FIRST_H

#include "cli/common/cli.h"

/* Sort the @n @names ("shop.web") so that each service comes before those it depends on. One that
 * cannot be inspected counts as having no dependencies. */
void dependents_first(struct cli *cli, char **names, size_t n);

#endif
