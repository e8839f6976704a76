/* SPDX-License-Identifier: Apache-2.0 */
/* usage_history - prints what nodes, services and sites have used in the past. */
#ifndef WHERRY_CLI_SERVICE_USAGE_HISTORY_H
#define WHERRY_CLI_SERVICE_USAGE_HISTORY_H

struct cli;
struct err;

/* The options of `wherry cluster usage` as they were typed; NULL if not given. */
struct usage_history_options {
    const char *since, *until, *node;
};

/* Print the history of the stack or service @name, or of the cluster if @name is NULL. */
int usage_history_print(struct cli *cli, const struct usage_history_options *options,
                        const char *name, struct err *err);

#endif
