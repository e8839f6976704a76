/* SPDX-License-Identifier: Apache-2.0 */
/*
 * text_encoding - detect characters that make a YAML file invalid, and fix syntax that only
 * Docker Compose accepts. Pure.
 */
#ifndef WHERRY_CLI_COMPOSE_YAML_TEXT_ENCODING_H
#define WHERRY_CLI_COMPOSE_YAML_TEXT_ENCODING_H

struct buf;
struct yaml_error;

/* Return the name of the first character in @text that is invisible or only looks like a space or a
 * quote, such as "a no-break space (U+00A0)". Returns NULL if there is none. */
const char *text_encoding_lookalike(const char *text);

/* If @error is about syntax that only Docker Compose accepts, rewrite that spot of @text as valid
 * YAML 1.2 and return true. There are three such cases: a comment without a space before it, a lone
 * '-' in brackets, and \' in double quotes. */
bool text_encoding_fix(struct buf *text, const struct yaml_error *error);

#endif
