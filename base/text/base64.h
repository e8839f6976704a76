/* SPDX-License-Identifier: Apache-2.0 */
/*
 * base64 - the standard and the URL-safe encoding of RFC 4648. Any thread.
 */
#ifndef WHERRY_BASE_TEXT_BASE64_H
#define WHERRY_BASE_TEXT_BASE64_H

#include <stddef.h>

struct buf;

/* Encode @len bytes with the standard alphabet and padding. The caller frees the result. */
char *base64_encode(const void *data, size_t len);

/* Encode @len bytes with the URL-safe alphabet and no padding. The caller frees the result. */
char *base64url_encode(const void *data, size_t len);

/* Decode @text and append the bytes to @out. Clients differ, so both alphabets are accepted, and
 * padding and white space at the end are optional. Returns false, and appends nothing, for any
 * other character and for an impossible length. Either way @out->data is not NULL afterwards. */
bool base64_decode(const char *text, struct buf *out);

#endif
