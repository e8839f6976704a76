/* SPDX-License-Identifier: Apache-2.0 */
/*
 * docker_filter - parses and applies the "filters" parameter of Docker's lists. A key that is not
 * given matches everything. Pure.
 */
#ifndef WHERRY_NODE_FRONTEND_DOCKER_COMMON_DOCKER_FILTER_H
#define WHERRY_NODE_FRONTEND_DOCKER_COMMON_DOCKER_FILTER_H

#include "node/frontend/docker/common/docker_json.h"

enum docker_match {
    DOCKER_EXACT,
    DOCKER_PREFIX,
    DOCKER_ID,      /* a prefix of 6 or more characters, so that a name like "db" matches no id */
    DOCKER_PATTERN, /* a regular expression (base/text/regex.h), found anywhere */
};

/* Parse @text, which looks like "", {"label": ["a"]} or {"label": {"a": true}}, into a new JSON
 * object that maps each key to a list of strings. */
int docker_filter_parse(const char *text, json_t **ret_filters, struct err *err);

/* Check @filters, and return ERR_INVALID if a key is unknown or a value is invalid. @known lists
 * the allowed keys, each with an optional format, as in "label name=REGEX type=custom|builtin". The
 * other formats are NUMBER, PORTS, BOOL (a single boolean) and ONE (a single non-empty value). */
int docker_filter_check(const json_t *filters, const char *known, struct err *err);

/* Parse a port range such as "80", "8000-8080" or "53/udp". *@ret_protocol is borrowed. Returns
 * false if @text is invalid. */
bool docker_filter_port_range(const char *text, int *ret_first, int *ret_last,
                              const char **ret_protocol);

/* Return true if one of the values of the filter @key matches @text, or if there is no such filter.
 */
bool docker_filter(const json_t *filters, const char *key, enum docker_match how, const char *text);

/* Return true if the object @labels has all labels of the filter "label", and lacks at least one
 * label of the filter "label!", if that filter is given. */
bool docker_filter_labels(const json_t *filters, const json_t *labels);

/* Set *@ret_ms to the wall time of the filter "until", or to INT64_MAX if there is no such filter.
 * The value is a duration before @now_ms ("1h30m"), seconds since 1970, or an RFC 3339 time. */
int docker_filter_until(const json_t *filters, int64_t now_ms, int64_t *ret_ms, struct err *err);

#endif
