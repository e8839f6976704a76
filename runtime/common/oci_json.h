/* SPDX-License-Identifier: Apache-2.0 */
/*
 * oci_json - reads and writes the JSON of OCI bundles.
 *
 * A bundle writes an unlimited rlimit as 2^64 - 1, which the JSON library (jansson) cannot hold. So
 * in memory that value is represented as -INT64_MAX.
 */
#ifndef WHERRY_RUNTIME_COMMON_OCI_JSON_H
#define WHERRY_RUNTIME_COMMON_OCI_JSON_H

#include <jansson.h>

/* Parse @text. Returns NULL if @text is NULL or is not valid JSON. */
json_t *oci_json_parse(const char *text);

/* Return @json as text, which the caller frees. Returns NULL if @json is NULL or is not valid
 * UTF-8. */
char *oci_json_text(const json_t *json);

/* Return the member of @json at a dotted @path such as "linux.resources.memory", or NULL if there
 * is none. The result is borrowed. */
json_t *oci_json_at(json_t *json, const char *path);

/* Return the string at the dotted @path, or "" if there is none. The result is borrowed. */
const char *oci_json_string(json_t *json, const char *path);

/* Return the message of the last error in the JSON @log of an OCI runtime, or NULL. The caller
 * frees it. Text between the entries is skipped. */
char *oci_json_last_error(const char *log);

#endif
