/* SPDX-License-Identifier: Apache-2.0 */
/*
 * upload_blob - upload one blob of an image. It is sent as a delta if the node has a similar layer
 * from the image's last version, and whole otherwise. Blocking; one thread.
 */
#ifndef WHERRY_CLI_PUSH_UPLOAD_BLOB_H
#define WHERRY_CLI_PUSH_UPLOAD_BLOB_H

#include <stdint.h>

struct cli;
struct err;
struct push_layer;

/* Upload the file @fd as a blob of the image @name. Sets blob->size, and replaces blob->digest by a
 * new string that @blob owns. The number of bytes sent is added to *@sent_bytes. */
int push_send(struct cli *cli, const char *name, int fd, struct push_layer *blob,
              int64_t *sent_bytes, struct err *err);

#endif
