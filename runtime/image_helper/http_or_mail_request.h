/* SPDX-License-Identifier: Apache-2.0 */
/*
 * http_or_mail_request - one HTTP request, or one mail, on behalf of the daemon
 * (node/common/http_client.h).
 *
 * The request is a JSON object with the fields of struct http_client_request. The answer goes to
 * standard output, before the last line of report.h:
 *
 *     answer STATUS HEADER-BYTES BODY-BYTES, a new line, the headers, the body
 *
 * A request with "download": true is one of download.h, and its body goes to the next descriptor.
 */
#ifndef WHERRY_RUNTIME_IMAGE_HELPER_HTTP_OR_MAIL_REQUEST_H
#define WHERRY_RUNTIME_IMAGE_HELPER_HTTP_OR_MAIL_REQUEST_H

#include <stdint.h>

struct err;

/* Read the request at @fd, confine this process, and send it. A body of more than @max_bytes is
 * ERR_TOOBIG. */
int request_run(int fd, int64_t max_bytes, struct err *err);

#endif
