/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sidecar_rollout - include a service's sidecars when a command waits for its rollout.
 *
 * A sidecar is a helper service whose tasks run beside those of a main service, and share their
 * network namespace.
 */
#ifndef WHERRY_CLI_SERVICE_SIDECAR_ROLLOUT_H
#define WHERRY_CLI_SERVICE_SIDECAR_ROLLOUT_H

#include "cli/common/cli.h"
#include "cli/service/rollout.h"

/* Call rollout_wait() for the services that @request names and for their sidecars. */
int sidecar_rollout_wait(struct cli *cli, const struct rollout_request *request, struct err *err);

#endif
