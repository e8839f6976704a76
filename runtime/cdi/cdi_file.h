/* SPDX-License-Identifier: Apache-2.0 */
/*
 * cdi_file - read and check one file of the Container Device Interface specification, versions
 * 0.1.0 to 1.1.0. Pure; any thread.
 */
#ifndef WHERRY_RUNTIME_CDI_CDI_FILE_H
#define WHERRY_RUNTIME_CDI_CDI_FILE_H

#include <jansson.h>

struct err;

enum {
    CDI_FILE_BYTES_MAX = 4 << 20,
};

/* Parse @len bytes of JSON, or of YAML if @yaml is true. In the result, keys and value types follow
 * the specification, and nulls are left out. Returns a new reference, or NULL with ERR_INVALID and
 * a message that names the line or field. As the specification says, a file is invalid if it has an
 * unknown field, or a field that is newer than the file's cdiVersion. */
json_t *cdi_file_parse(const char *text, size_t len, bool yaml, struct err *err);

/* Return the string at @key of @object, or "" if there is none. */
const char *cdi_text(const json_t *object, const char *key);

#endif
