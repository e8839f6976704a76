/* SPDX-License-Identifier: Apache-2.0 */
/*
 * swarm_json - reads the JSON of Docker's API and checks the types of its values.
 *
 * Readers work as Go's decoder does: keys match in any case, and null is the same as absent. A path
 * is keys joined by dots; "" is the value itself. A value of the wrong type reads as empty and sets
 * @err, unless @err has an error already. So a caller zeroes @err first, and checks it once at the
 * end.
 *
 * Despite the prefix swarm_, these functions are for any request of Docker's API.
 */
#ifndef WHERRY_NODE_FRONTEND_DOCKER_COMMON_SWARM_JSON_H
#define WHERRY_NODE_FRONTEND_DOCKER_COMMON_SWARM_JSON_H

#include "node/frontend/docker/common/docker_json.h"

enum {
    SWARM_LIST_MAX = 2048, /* the most items that a list or a map may have */
};

/* Set @err to ERR_INVALID with the formatted message, unless @err has an error already. */
void swarm_json_refuse(struct err *err, const char *fmt, ...) __attribute__((format(printf, 2, 3)));

/* Return the value at @path (borrowed), or NULL if it is missing. @err may be NULL. */
json_t *swarm_json_at(const json_t *json, const char *path, struct err *err);

/* Return the string, integer, bool, array or object at @path. Pointers are borrowed.
 * swarm_json_text() returns "" instead of NULL. */
const char *swarm_json_text(const json_t *json, const char *path, struct err *err);
int64_t swarm_json_number(const json_t *json, const char *path, struct err *err);
bool swarm_json_flag(const json_t *json, const char *path, struct err *err);
json_t *swarm_json_list(const json_t *json, const char *path, struct err *err);
json_t *swarm_json_map(const json_t *json, const char *path, struct err *err);

/* Set @err if the list or object at @path has an item other than a string or null. */
void swarm_json_expect_strings(const json_t *json, const char *path, struct err *err);

/* Return the index in the NULL-terminated @words of the string at @path, or 0 if the string is
 * empty. A string that is not in @words sets @err. */
int swarm_json_choice(json_t *json, const char *path, const char *const *words, struct err *err);

/* Read the nanoseconds at @path, and return them as milliseconds, rounded up. */
int64_t swarm_json_ms(const json_t *json, const char *path, struct err *err);

/* Free the *@n items of *@list, and replace them by copies of the strings or pairs at @path. Pairs
 * are sorted by key. */
void swarm_json_strings(json_t *json, const char *path, char ***list, size_t *n, struct err *err);
void swarm_json_pairs(json_t *json, const char *path, struct pair **list, size_t *n,
                      struct err *err);

/* Convert a size such as "10m" or "1.5GB" to bytes, as a new decimal string. If @text is not a
 * size, return a copy of @text. */
char *swarm_json_size(const char *text);

/* Return true for NULL, false, 0, "", [], and objects that contain only such values. */
bool swarm_json_is_empty(json_t *json);

/* Store @owned at @path, creating missing parent objects. Takes ownership of @owned. Does nothing
 * if @owned is NULL. */
void swarm_json_put(json_t *json, const char *path, json_t *owned);

/* Return a new JSON value in the form that Docker uses for durations or for binary data. */
json_t *swarm_json_of_ms(int64_t ms);                      /* in nanoseconds */
json_t *swarm_json_of_bytes(const void *data, size_t len); /* in base64 */

#endif
