/* SPDX-License-Identifier: Apache-2.0 */
/*
 * files_send - upload a scanned file set (files_scan.h) to the connected node. Only the blobs that
 * it lacks are sent.
 */
#ifndef WHERRY_CLI_COMMON_FILES_SEND_H
#define WHERRY_CLI_COMMON_FILES_SEND_H

#include "cli/common/files_scan.h"

struct cli;

/* Set *@ret_bytes to the number of bytes that files_send() would send. */
int files_missing(struct cli *cli, const struct files_scan *scan, int64_t *ret_bytes,
                  struct err *err);

/* Send @scan, which is on the node's disk afterwards, and set *@ret_bytes to the number of bytes
 * that the node lacked. A terminal shows the progress under the name @label. */
int files_send(struct cli *cli, const struct files_scan *scan, const char *label,
               int64_t *ret_bytes, struct err *err);

/* After files_send(), have the other @node fetch the set, and wait until it has it. */
int files_spread(struct cli *cli, const struct files_scan *scan, const char *node, struct err *err);

/* How long a call may take that reads or moves all of @scan. */
int64_t files_timeout_ms(const struct files_scan *scan);

#endif
