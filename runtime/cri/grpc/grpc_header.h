/* SPDX-License-Identifier: Apache-2.0 */
/*
 * grpc_header - an HTTP/2 header field for nghttp2.
 */
#ifndef WHERRY_RUNTIME_CRI_GRPC_GRPC_HEADER_H
#define WHERRY_RUNTIME_CRI_GRPC_GRPC_HEADER_H

#include <nghttp2/nghttp2.h>
#include <string.h>

/*
 * Return a header field that points to @name and @value. Both must stay valid until the field is
 * submitted, when nghttp2 copies them.
 */
static inline nghttp2_nv grpc_header(const char *name, const char *value)
{
    return (nghttp2_nv){.name = (uint8_t *)name,
                        .value = (uint8_t *)value,
                        .namelen = strlen(name),
                        .valuelen = strlen(value)};
}

#endif
