/* SPDX-License-Identifier: Apache-2.0 */
/*
 * oci_json - reads and writes the JSON of OCI bundles.
 *
 * An unlimited rlimit is 2^64 - 1 there, which jansson cannot hold. In memory it is -INT64_MAX.
 */
#ifndef WHERRY_RUNTIME_COMMON_OCI_JSON_H
#define WHERRY_RUNTIME_COMMON_OCI_JSON_H

#include <jansson.h>

/* The value of @text, or NULL when that is NULL or no JSON. */
json_t *oci_json_parse(const char *text);

/* The text of @json, which the caller frees. NULL when @json is NULL or not UTF-8. */
char *oci_json_text(const json_t *json);

/* The member of @json at @path, "linux.resources.memory", or NULL. Borrowed. */
json_t *oci_json_at(json_t *json, const char *path);

/* The string at @path, or "". Borrowed. */
const char *oci_json_string(json_t *json, const char *path);

/* Return the message of the last error in the JSON @log of an OCI runtime, or NULL. The caller
 * frees it. Text between the entries is skipped. */
char *oci_json_last_error(const char *log);

#endif
