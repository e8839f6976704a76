/* SPDX-License-Identifier: Apache-2.0 */
/*
 * secret_sops_key - the command 'wherry secret key', which prints the cluster's public age key for
 * encrypting files with sops.
 */
#ifndef WHERRY_CLI_RESOURCE_SECRET_SOPS_KEY_H
#define WHERRY_CLI_RESOURCE_SECRET_SOPS_KEY_H

#include "cli/common/cli.h"

extern const struct command command_secret_key;

#endif
