/* SPDX-License-Identifier: Apache-2.0 */
/*
 * request - send one HTTP request or one email on behalf of the daemon
 * (node/common/http_client.h).
 *
 * The request is a JSON object with the fields of struct http_client_request. The answer goes to
 * standard output, before the helper's final status line (common/report.h):
 *
 *     answer STATUS HEADER-BYTES BODY-BYTES, a new line, the headers, the body
 *
 * A request with "download": true is handled by download.h, and the response body goes to the
 * descriptor that follows the request's.
 */
#ifndef WHERRY_RUNTIME_IMAGE_HELPER_REQUEST_H
#define WHERRY_RUNTIME_IMAGE_HELPER_REQUEST_H

#include <stdint.h>

struct err;

/* Read the request from @fd, sandbox this process, and send the request. Returns ERR_TOOBIG if the
 * response body is larger than @max_bytes. */
int request_run(int fd, int64_t max_bytes, struct err *err);

#endif
