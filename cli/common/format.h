/* SPDX-License-Identifier: Apache-2.0 */
/*
 * format - what --format prints of each object of a list: "{name} {node}", with the fields that
 * --json shows. Pure.
 *
 * A field of a field is {spec.stop_grace_ms}; lists have commas; "\t" and "\n" are a tab and a new
 * line. Control characters in values are shown as '?'.
 */
#ifndef WHERRY_CLI_COMMON_FORMAT_H
#define WHERRY_CLI_COMMON_FORMAT_H

struct buf;
struct err;
struct record_type;

/* ERR_INVALID when @format names what records of @type do not have, or a brace has no other. */
int format_check(const char *format, const struct record_type *type, struct err *err);

/* Append @record in a checked format, and a new line. */
void format_record(const char *format, const struct record_type *type, const void *record,
                   struct buf *out);

#endif
