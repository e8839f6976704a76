/* SPDX-License-Identifier: Apache-2.0 */
/* cli_print_error - print a command's error for people and for scripts. */
#ifndef WHERRY_CLI_COMMON_CLI_PRINT_ERROR_H
#define WHERRY_CLI_COMMON_CLI_PRINT_ERROR_H

struct cli;
struct err;

/* Print the message of @err to standard error. With --json or WHERRY_JSON_ERRORS=1, one line of
 * JSON follows. */
void cli_print_error(const struct cli *cli, const struct err *err);

#endif
