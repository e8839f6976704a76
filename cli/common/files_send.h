/* SPDX-License-Identifier: Apache-2.0 */
/*
 * files_send - upload a scanned file set (files_scan.h) to the connected node. Only the blobs that
 * the node lacks are sent.
 */
#ifndef WHERRY_CLI_COMMON_FILES_SEND_H
#define WHERRY_CLI_COMMON_FILES_SEND_H

#include "cli/common/files_scan.h"

struct cli;

/* Set *@ret_bytes to the number of bytes that files_send() would send. */
int files_missing(struct cli *cli, const struct files_scan *scan, int64_t *ret_bytes,
                  struct err *err);

/* Upload the files of @scan to the node's disk, and set *@ret_bytes to the number of bytes
 * that the node lacked. A terminal shows the progress under the name @label. */
int files_send(struct cli *cli, const struct files_scan *scan, const char *label,
               int64_t *ret_bytes, struct err *err);

/* After files_send(), tell another node, @node, to fetch the file set, and wait until it has
 * finished. */
int files_spread(struct cli *cli, const struct files_scan *scan, const char *node, struct err *err);

/* Return the timeout for a call that reads or transfers all files of @scan. */
int64_t files_timeout_ms(const struct files_scan *scan);

#endif
