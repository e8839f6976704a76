/* SPDX-License-Identifier: Apache-2.0 */
/*
 * swap_options - parse the values of --swap and of the setting sleep_reservation, from the command
 * line or cluster.yaml. Pure.
 *
 * --swap is the size of a node's swap file. A service can let its idle tasks sleep (be frozen or
 * stopped), and sleep_reservation is the percentage of such a task's CPU and memory reservation
 * that the scheduler still counts (scheduler/placement/sleep_share.h).
 */
#ifndef WHERRY_CLI_COMMON_SWAP_OPTIONS_H
#define WHERRY_CLI_COMMON_SWAP_OPTIONS_H

#include <stdint.h>

struct err;

/* Parse a size such as "8g" into bytes, rounded down to a multiple of 1 MiB. "off" and "0" give -1,
 * as in struct node_options. Any other value must be from 64m to 1024g, or this fails with
 * ERR_INVALID. */
int swap_options_parse_size(const char *text, int64_t *ret_bytes, struct err *err);

/* Parse a percentage from 1 to 100, with or without "%". Anything else is ERR_INVALID. */
int swap_options_parse_reservation(const char *text, int64_t *ret_percent, struct err *err);

#endif
