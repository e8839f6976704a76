/* SPDX-License-Identifier: Apache-2.0 */
/*
 * network_check - the command 'wherry network check', which measures the latency, loss, throughput
 * and MTU between nodes.
 */
#ifndef WHERRY_CLI_RESOURCE_NETWORK_CHECK_H
#define WHERRY_CLI_RESOURCE_NETWORK_CHECK_H

#include "cli/common/cli.h"

extern const struct command command_network_check;

#endif
