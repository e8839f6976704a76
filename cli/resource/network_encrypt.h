/* SPDX-License-Identifier: Apache-2.0 */
/*
 * network_encrypt - the command 'wherry network encrypt', which shows or sets which nodes encrypt
 * container traffic with WireGuard.
 */
#ifndef WHERRY_CLI_RESOURCE_NETWORK_ENCRYPT_H
#define WHERRY_CLI_RESOURCE_NETWORK_ENCRYPT_H

#include "cli/common/cli.h"

extern const struct command command_network_encrypt;

#endif
