/* SPDX-License-Identifier: Apache-2.0 */
/*
 * text_encoding - characters and habits that make a YAML file invalid. Pure.
 */
#ifndef WHERRY_CLI_COMPOSE_YAML_TEXT_ENCODING_H
#define WHERRY_CLI_COMPOSE_YAML_TEXT_ENCODING_H

#include <stdbool.h>

struct buf;
struct yaml_error;

/* The name of the first character in @text that looks like a blank, a quote or nothing but is
 * another one, such as "a no-break space (U+00A0)"; NULL: there is none. */
const char *text_encoding_lookalike(const char *text);

/* The YAML reader of Docker Compose takes a comment without a blank before it, a lone '-' in
 * brackets, and \' in double quotes. If @error is about one of these, write it in @text as YAML 1.2
 * has it, and return true. */
bool text_encoding_fix(struct buf *text, const struct yaml_error *error);

#endif
