/* SPDX-License-Identifier: Apache-2.0 */
/*
 * send - one blob of a push: as the difference to a layer of the image's last version if the member
 * has a similar one, else whole. Blocking; one thread.
 */
#ifndef WHERRY_CLI_PUSH_SEND_H
#define WHERRY_CLI_PUSH_SEND_H

#include <stdint.h>

struct cli;
struct err;
struct push_layer;

/* Send the file @fd for the image @name, and fill in the digest and size of @blob. What was
 * uploaded is added to *@sent_bytes. */
int push_send(struct cli *cli, const char *name, int fd, struct push_layer *blob,
              int64_t *sent_bytes, struct err *err);

#endif
