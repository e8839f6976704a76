/* SPDX-License-Identifier: Apache-2.0 */
/*
 * required_fields - numbers that an HTTP request must state, because 0 would stop a service or its
 * traffic.
 *
 * A record cannot tell a missing number from 0, so the request is checked while it is still text.
 */
#ifndef WHERRY_NODE_FRONTEND_WEB_REQUIRED_FIELDS_H
#define WHERRY_NODE_FRONTEND_WEB_REQUIRED_FIELDS_H

struct err;
struct http_request;

/* ERR_INVALID, naming the field, if @r calls the API method @method without such a number. */
int required_check(const char *method, const struct http_request *r, struct err *err);

#endif
