/* SPDX-License-Identifier: Apache-2.0 */
/*
 * swarm_json - Docker's JSON, read with its types checked.
 *
 * Readers work as Go's decoder does: keys match in any case, and null is the same as absent. A path
 * is keys joined by dots; "" is the value itself. The first value of a wrong type is reported in
 * @err, which starts out zeroed, and reads as empty, so a caller checks once at the end.
 */
#ifndef WHERRY_NODE_FRONTEND_DOCKER_COMMON_SWARM_JSON_H
#define WHERRY_NODE_FRONTEND_DOCKER_COMMON_SWARM_JSON_H

#include "node/frontend/docker/common/json.h"

enum {
    SWARM_LIST_MAX = 2048, /* items of a list or a map */
};

/* Set ERR_INVALID unless @err has an error already. */
void swarm_refuse(struct err *err, const char *fmt, ...) __attribute__((format(printf, 2, 3)));

/* The value at @path, borrowed, or NULL. @err may be NULL. */
json_t *swarm_at(const json_t *json, const char *path, struct err *err);

/* The same by type. A text is never NULL. */
const char *swarm_text(const json_t *json, const char *path, struct err *err);
int64_t swarm_number(const json_t *json, const char *path, struct err *err);
bool swarm_flag(const json_t *json, const char *path, struct err *err);
json_t *swarm_list(const json_t *json, const char *path, struct err *err);
json_t *swarm_map(const json_t *json, const char *path, struct err *err);

/* Refuse a list or an object at @path that has an item other than a string or null. */
void swarm_expect_strings(const json_t *json, const char *path, struct err *err);

/* The place of the text among @words; 0 when it is empty. */
int swarm_choice(json_t *json, const char *path, const char *const *words, struct err *err);

/* Nanoseconds as milliseconds, rounded up. */
int64_t swarm_ms(const json_t *json, const char *path, struct err *err);

/* Replace an owned list by the one at @path. Pairs are sorted by key. */
void swarm_strings(json_t *json, const char *path, char ***list, size_t *n, struct err *err);
void swarm_pairs(json_t *json, const char *path, struct pair **list, size_t *n, struct err *err);

/* "10m" or "1.5GB" in bytes, as a new decimal string; a copy of @text when it is no size. */
char *swarm_size(const char *text);

/* True for NULL, false, 0, "", [], and objects that hold nothing else. */
bool swarm_is_empty(json_t *json);

/* Put @owned at @path, making the objects on the way. NULL puts nothing. */
void swarm_put(json_t *json, const char *path, json_t *owned);

/* New values. */
json_t *swarm_of_ms(int64_t ms);                      /* in nanoseconds */
json_t *swarm_of_bytes(const void *data, size_t len); /* in base64 */

#endif
