/* SPDX-License-Identifier: Apache-2.0 */
/*
 * cdi_yaml - parse a Container Device Interface (CDI) file in YAML into a JSON tree. Pure; any
 * thread.
 */
#ifndef WHERRY_RUNTIME_CDI_CDI_YAML_H
#define WHERRY_RUNTIME_CDI_CDI_YAML_H

#include <jansson.h>

struct err;

/* Parse the first document in the @len bytes at @text. Every scalar but null becomes a string, and
 * a YAML alias refers to the same JSON value as its anchor. Returns a new reference, or NULL with
 * ERR_INVALID and a message that names the line. */
json_t *cdi_yaml_parse(const char *text, size_t len, struct err *err);

#endif
