/* SPDX-License-Identifier: Apache-2.0 */
/*
 * cri_service - the calls that wherry-cri serves, as a gRPC service. Any other call fails with the
 * status "unimplemented".
 */
#ifndef WHERRY_RUNTIME_CRI_CRI_SERVICE_H
#define WHERRY_RUNTIME_CRI_CRI_SERVICE_H

#include "runtime/cri/grpc/call.h"

struct cri;

/* Return the gRPC service for @cri. The service decodes each request, calls its handler
 * (common/cri_call.h), encodes the response and logs failures. @cri is borrowed. */
struct grpc_service cri_service(struct cri *cri);

#endif
