/* SPDX-License-Identifier: Apache-2.0 */
/*
 * json - Docker's JSON, read as Go reads it: keys in any case, and null like a missing value.
 *
 * A path is keys joined by dots, "HostConfig.Memory". What is missing or of another type reads as
 * empty; to refuse wrong types in a request, use swarm_json.h.
 * What is read is borrowed; what is made is a new reference. Pure.
 */
#ifndef WHERRY_NODE_FRONTEND_DOCKER_COMMON_JSON_H
#define WHERRY_NODE_FRONTEND_DOCKER_COMMON_JSON_H

#include "base/record/key_value_pair.h"

#include <jansson.h>

enum {
    DOCKER_ID_TEXT = 65,
};

/* The value at @path. */
json_t *docker_get(const json_t *object, const char *path);
const char *docker_string(const json_t *object, const char *path);
int64_t docker_int(const json_t *object, const char *path);
bool docker_bool(const json_t *object, const char *path);

/* Copies of a list of strings, or of a single one, as a record holds them. */
void docker_read_strings(const json_t *list, char ***ret_strings, size_t *ret_n);

/* Copies of an object of strings, sorted by key. */
void docker_read_pairs(const json_t *object, struct pair **ret_pairs, size_t *ret_n);

/* A string of any @text: NULL is "", and bytes that are not UTF-8 are replaced. */
json_t *docker_text(const char *text);

/* A list of strings, and an object of them. */
json_t *docker_strings(char *const *strings, size_t n);
json_t *docker_pairs(const struct pair *pairs, size_t n);

/* Wall time @ms in RFC 3339; 0 is Go's zero time. */
json_t *docker_time(int64_t ms);

#endif
