/* SPDX-License-Identifier: Apache-2.0 */
/*
 * node_command - check the options of 'wherry node run', which runs the daemon, on behalf of other
 * commands.
 */
#ifndef WHERRY_CLI_CLUSTER_NODE_COMMAND_H
#define WHERRY_CLI_CLUSTER_NODE_COMMAND_H

struct err;

/* Fail with ERR_INVALID if 'wherry node run' would refuse @text, split at blanks, as its options.
 * Values that only the daemon itself validates, such as addresses, are not checked. */
int node_command_check_options(const char *text, struct err *err);

#endif
