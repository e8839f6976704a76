/* SPDX-License-Identifier: Apache-2.0 */
/*
 * filters - parses and applies the "filters" parameter of Docker's lists. A key that is not given
 * matches everything. Pure.
 */
#ifndef WHERRY_NODE_FRONTEND_DOCKER_COMMON_FILTERS_H
#define WHERRY_NODE_FRONTEND_DOCKER_COMMON_FILTERS_H

#include "node/frontend/docker/common/json.h"

enum docker_match {
    DOCKER_EXACT,
    DOCKER_PREFIX,
    DOCKER_ID,      /* a prefix that is too long to be a name by chance, as "db" would be */
    DOCKER_PATTERN, /* a regular expression (base/text/regex.h), found anywhere */
};

/* Read "", {"label": ["a"]} or {"label": {"a": true}} as an object of lists of strings. */
int docker_filters_parse(const char *text, json_t **ret_filters, struct err *err);

/* ERR_INVALID names a key that is not among @known, or a value that is not understood. @known is
 * "label name=REGEX type=custom|builtin". The other forms of values are NUMBER, PORTS, BOOL (one
 * value) and ONE (one value that is not empty). */
int docker_filters_check(const json_t *filters, const char *known, struct err *err);

/* Read "80", "8000-8080" or "53/udp". *@ret_protocol is borrowed. False if @text is invalid. */
bool docker_port_range(const char *text, int *ret_first, int *ret_last, const char **ret_protocol);

/* True when one of the values of @key matches @text. */
bool docker_filter(const json_t *filters, const char *key, enum docker_match how, const char *text);

/* True when the object @labels has every "label", and not every "label!". */
bool docker_filter_labels(const json_t *filters, const json_t *labels);

/* The wall time that "until" names: "1h30m" before @now_ms, seconds since 1970, or RFC 3339.
 * INT64_MAX when it is not given. */
int docker_filter_until(const json_t *filters, int64_t now_ms, int64_t *ret_ms, struct err *err);

#endif
