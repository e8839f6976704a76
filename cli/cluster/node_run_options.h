/* SPDX-License-Identifier: Apache-2.0 */
/*
 * node_run_options - check the options of 'wherry node run', which runs the daemon, on behalf of other
 * commands.
 */
#ifndef WHERRY_CLI_CLUSTER_NODE_RUN_OPTIONS_H
#define WHERRY_CLI_CLUSTER_NODE_RUN_OPTIONS_H

struct err;

/* Fail with ERR_INVALID if 'wherry node run' would refuse @text, split at blanks, as its options.
 * Values that only the daemon itself validates, such as addresses, are not checked. */
int node_command_check_options(const char *text, struct err *err);

#endif
