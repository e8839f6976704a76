/* SPDX-License-Identifier: Apache-2.0 */
/*
 * saved_text - a text file as an editor saved it, made plain UTF-8. Pure.
 */
#ifndef WHERRY_CLI_COMPOSE_SAVED_TEXT_H
#define WHERRY_CLI_COMPOSE_SAVED_TEXT_H

#include <stdbool.h>
#include <stddef.h>

struct buf;
struct yaml_error;

/* Append @len bytes to @out: UTF-16 as UTF-8, without a byte order mark, with CR LF and a lone CR
 * as LF. Bytes that are no text stay invalid, so that the reader can name their place. */
void saved_text_decode(const char *text, size_t len, struct buf *out);

/* The name of the first character in @text that looks like a blank, a quote or nothing but is
 * another one, such as "a no-break space (U+00A0)"; NULL: there is none. */
const char *saved_text_lookalike(const char *text);

/* The YAML reader of Docker Compose takes a comment without a blank before it, a lone '-' in
 * brackets, and \' in double quotes. If @error is about one of these, write it in @text as YAML 1.2
 * has it, and return true. */
bool saved_text_mend(struct buf *text, const struct yaml_error *error);

#endif
