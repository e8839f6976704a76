/* SPDX-License-Identifier: Apache-2.0 */
/*
 * grpc_status - encode and decode gRPC's status codes, header values and message prefixes
 * (grpc/doc/PROTOCOL-HTTP2.md and statuscodes.md). Pure.
 */
#ifndef WHERRY_RUNTIME_CRI_GRPC_GRPC_STATUS_H
#define WHERRY_RUNTIME_CRI_GRPC_GRPC_STATUS_H

#include <stddef.h>
#include <stdint.h>

struct buf;

/* Each message has a prefix: a one-byte compression flag, then the message's length as four
 * big-endian bytes. */
enum {
    GRPC_PREFIX_BYTES = 5,
    GRPC_MESSAGE_MAX_BYTES = 16 << 20, /* the kubelet's own limit */
};

/* Append the prefix of a message of @len bytes. */
void grpc_prefix_put(struct buf *out, size_t len);

/* Return the message length that is stored in @prefix. */
size_t grpc_prefix_length(const void *prefix);

/* Return the grpc-status value for @code, which is 0 or an error code of err.h. */
int grpc_status_of(int code);

/* Return the error code of err.h for the grpc-status @status, or ERR_FAILED if no code fits. */
int grpc_status_code(int status);

/* Append @text to @out, percent-encoded as the grpc-message header requires. */
void grpc_text_encode(const char *text, struct buf *out);
/* Decode the percent-encoded grpc-message @text, and append the result to @out. */
void grpc_text_decode(const char *text, struct buf *out);

/* Read a grpc-timeout such as "120S", rounding up. False if it is malformed. */
bool grpc_timeout_parse(const char *text, int64_t *ret_ms);

#endif
