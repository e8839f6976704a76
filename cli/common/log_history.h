/* SPDX-License-Identifier: Apache-2.0 */
/*
 * log_history - parse and format the size in the setting log_history, as it is written on
 * the command line and in cluster.yaml. Pure.
 */
#ifndef WHERRY_CLI_COMMON_LOG_HISTORY_H
#define WHERRY_CLI_COMMON_LOG_HISTORY_H

#include <stdint.h>

struct err;

/* Parse a size such as "2g" into bytes. "off" and "0" give -1, as in struct cluster. Any other
 * value must be at least 1 MiB, or this fails with ERR_INVALID. */
int log_history_parse(const char *text, int64_t *ret_bytes, struct err *err);

/* Format @bytes as a text that log_history_parse() accepts. If @bytes is 0, the default size is
 * formatted. The caller frees the result. */
char *log_history_text(int64_t bytes);

#endif
