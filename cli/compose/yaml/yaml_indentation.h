/* SPDX-License-Identifier: Apache-2.0 */
/*
 * yaml_indentation - explain a syntax error that wrong indentation caused. Pure.
 *
 * libfyaml describes such errors in parser jargon, and often points to the line before the mistake.
 */
#ifndef WHERRY_CLI_COMPOSE_YAML_YAML_INDENTATION_H
#define WHERRY_CLI_COMPOSE_YAML_YAML_INDENTATION_H

struct yaml_error;

/* If the line of @error in @text, or the next line with content, is wrongly indented, rewrite
 * @error to say so. The new message quotes the line's key but not its value, which may be a
 * password. @first_line is the line number at which @text starts in its file. */
void yaml_indentation_explain(const char *text, int first_line, struct yaml_error *error);

#endif
