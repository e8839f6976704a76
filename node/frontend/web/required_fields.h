/* SPDX-License-Identifier: Apache-2.0 */
/*
 * required_fields - rejects HTTP requests that omit a number for which the default of 0 would stop
 * a service or its traffic.
 *
 * After decoding into a struct, a missing number looks like 0. So the check runs before decoding.
 */
#ifndef WHERRY_NODE_FRONTEND_WEB_REQUIRED_FIELDS_H
#define WHERRY_NODE_FRONTEND_WEB_REQUIRED_FIELDS_H

struct err;
struct http_request;

/* Return ERR_INVALID, naming the field, if @r lacks a number that the API method @method requires.
 * Otherwise return 0. */
int required_fields_check(const char *method, const struct http_request *r, struct err *err);

#endif
