/* SPDX-License-Identifier: Apache-2.0 */
/*
 * status - the values in gRPC's headers (grpc/doc/PROTOCOL-HTTP2.md and statuscodes.md). Pure.
 */
#ifndef WHERRY_RUNTIME_CRI_GRPC_STATUS_H
#define WHERRY_RUNTIME_CRI_GRPC_STATUS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct buf;

/* Before each message: a compression flag, and its length in four bytes, big-endian. */
enum {
    GRPC_PREFIX_BYTES = 5,
    GRPC_MESSAGE_MAX_BYTES = 16 << 20, /* the kubelet's own limit */
};

/* Append the prefix of a message of @len bytes. */
void grpc_prefix_put(struct buf *out, size_t len);

/* The length in @prefix. */
size_t grpc_prefix_length(const void *prefix);

/* The grpc-status for an error code of err.h, or for 0. */
int grpc_status_of(int code);

/* An error code for @status; ERR_FAILED if none fits. */
int grpc_status_code(int status);

/* Append @text to @out in the percent-encoding of grpc-message, or decoded from it. */
void grpc_text_encode(const char *text, struct buf *out);
void grpc_text_decode(const char *text, struct buf *out);

/* Read a grpc-timeout such as "120S", rounding up. False if it is malformed. */
bool grpc_timeout_parse(const char *text, int64_t *ret_ms);

#endif
