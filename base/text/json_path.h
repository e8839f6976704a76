/* SPDX-License-Identifier: Apache-2.0 */
/*
 * json_path - read a nested value of a JSON document, and report wrong types. Pure.
 *
 * A path is keys joined by dots, "HostConfig.Memory"; "" is the value itself. A JSON null counts as
 * an absent value, and an absent value is not an error. Results are borrowed.
 *
 * A value of the wrong type reads as absent and sets @err to ERR_INVALID, unless @err already holds
 * an error. So a caller zeroes @err, reads all its fields and checks once. @err may be NULL.
 */
#ifndef WHERRY_BASE_TEXT_JSON_PATH_H
#define WHERRY_BASE_TEXT_JSON_PATH_H

#include <jansson.h>

struct err;

enum json_path_flags {
    JSON_PATH_ANY_CASE = 1, /* keys match in any case, as in Go's decoder */
    JSON_PATH_SLASHES = 2,  /* keys are joined by slashes, so that they can contain dots */
};

/* Return the value at @path, or NULL. Every value that the path passes through must be an object.
 */
json_t *json_path_get(const json_t *json, const char *path, unsigned flags, struct err *err);

/* As json_path_get(), for a value that must have @type. JSON_TRUE stands for both booleans. */
json_t *json_path_expect(const json_t *json, const char *path, unsigned flags, json_type type,
                         struct err *err);

#endif
