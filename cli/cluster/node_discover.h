/* SPDX-License-Identifier: Apache-2.0 */
/*
 * node_discover - the command that lists machines which wait to join.
 */
#ifndef WHERRY_CLI_CLUSTER_NODE_DISCOVER_H
#define WHERRY_CLI_CLUSTER_NODE_DISCOVER_H

#include "cli/common/cli.h"

extern const struct command node_discover;

#endif
