/* SPDX-License-Identifier: Apache-2.0 */
/*
 * served_cert - check the certificate that this node's ingress really presents. Blocks.
 */
#ifndef WHERRY_NODE_NETWORK_PROBE_SERVED_CERT_H
#define WHERRY_NODE_NETWORK_PROBE_SERVED_CERT_H

#include <stdint.h>

struct err;

/* Make a TLS handshake for @host with 127.0.0.1:443, and send no request. Fails with a clause that
 * says why if the certificate is missing, or is not valid at the wall-clock time @now_ms. */
int served_cert_check(const char *host, int64_t now_ms, struct err *err);

#endif
