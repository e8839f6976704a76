/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ingress - declarations shared by the 'wherry ingress' commands.
 */
#ifndef WHERRY_CLI_INGRESS_INGRESS_H
#define WHERRY_CLI_INGRESS_INGRESS_H

#include "cli/common/cli.h"

extern const struct command ingress_set_command, ingress_log_command;

/* Turn @word, a host name or URL that the user typed, into a host name: convert it to lower case,
 * and remove the scheme and a final '/'. The caller frees the result. */
char *ingress_host_of(const char *word);

#endif
