/* SPDX-License-Identifier: Apache-2.0 */
/*
 * docker_json - reads and builds the JSON of Docker's API. As in Go, keys match in any case, and
 * null counts as a missing value.
 *
 * A path is keys joined by dots, "HostConfig.Memory". A value that is missing or of another type
 * reads as "", 0 or false; to refuse wrong types in a request, use swarm_json.h. Functions that
 * take a path return borrowed values. The caller owns all other results. Pure.
 */
#ifndef WHERRY_NODE_FRONTEND_DOCKER_COMMON_DOCKER_JSON_H
#define WHERRY_NODE_FRONTEND_DOCKER_COMMON_DOCKER_JSON_H

#include "base/record/pair.h"

#include <jansson.h>

enum {
    DOCKER_ID_TEXT = 65,
};

/* Return the value at @path in @object: as JSON (NULL if missing), or as a string, integer or
 * bool. */
json_t *docker_json_get(const json_t *object, const char *path);
const char *docker_json_string(const json_t *object, const char *path);
int64_t docker_json_int(const json_t *object, const char *path);
bool docker_json_bool(const json_t *object, const char *path);

/* Copy @list, a JSON array of strings or a single string, to a new array of *@ret_n strings, which
 * is NULL if there are none. The caller frees each string and the array. */
void docker_json_read_strings(const json_t *list, char ***ret_strings, size_t *ret_n);

/* Copy a JSON @object of strings to a new array of *@ret_n pairs, sorted by key. The caller frees
 * the keys, the values and the array. */
void docker_json_read_pairs(const json_t *object, struct pair **ret_pairs, size_t *ret_n);

/* Return @text as a JSON string. NULL becomes "", and bytes that are not UTF-8 are replaced. */
json_t *docker_json_text(const char *text);

/* Return the @n @strings as a JSON array, or the @n @pairs as a JSON object. */
json_t *docker_json_strings(char *const *strings, size_t n);
json_t *docker_json_pairs(const struct pair *pairs, size_t n);

/* Return the wall time @ms as a JSON string in RFC 3339 format. 0 becomes Go's zero time. */
json_t *docker_json_time(int64_t ms);

#endif
