/* SPDX-License-Identifier: Apache-2.0 */
/*
 * stop_dependents_first - the order in which to ask for services to stop.
 *
 * The scheduler delays stopping a service while services that depend on it are still stopping
 * (scheduler/rollout/stop_order.h). That works only if the dependents are asked to stop first.
 */
#ifndef WHERRY_CLI_LEGACY_STOP_DEPENDENTS_FIRST_H
#define WHERRY_CLI_LEGACY_STOP_DEPENDENTS_FIRST_H

#include "cli/common/cli.h"

/* Sort the @n @names ("shop.web") so that each service comes before its dependencies. A service
 * that cannot be inspected counts as having no dependencies. */
void dependents_first(struct cli *cli, char **names, size_t n);

#endif
