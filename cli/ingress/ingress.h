/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ingress - what the files of 'wherry ingress' share.
 */
#ifndef WHERRY_CLI_INGRESS_INGRESS_H
#define WHERRY_CLI_INGRESS_INGRESS_H

#include "cli/common/cli.h"

extern const struct command ingress_set_command, ingress_log_command;

/* The host that a user means by @word, which may be a URL or have upper case. Free it. */
char *ingress_host_of(const char *word);

#endif
