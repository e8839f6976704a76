/* SPDX-License-Identifier: Apache-2.0 */
/*
 * node_command - check the options of 'wherry node run', which runs the daemon, on behalf of other
 * commands.
 */
#ifndef WHERRY_CLI_CLUSTER_NODE_COMMAND_H
#define WHERRY_CLI_CLUSTER_NODE_COMMAND_H

struct err;

/* Fail with ERR_INVALID if 'wherry node run' would refuse @text, split at blanks, as its options.
 * What only the daemon itself checks, such as an address, is not looked at. */
int node_command_check_options(const char *text, struct err *err);

#endif
