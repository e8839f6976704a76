/* SPDX-License-Identifier: Apache-2.0 */
/*
 * yaml_write - print a tree as YAML in block style, as people write Compose files. Pure.
 */
#ifndef WHERRY_CLI_COMPOSE_YAML_YAML_WRITE_H
#define WHERRY_CLI_COMPOSE_YAML_YAML_WRITE_H

struct buf;
struct yaml;

/* Append the mapping @root to @out as YAML, in a form from which yaml_parse() reads back the same
 * values. Scalars that are marked as plain are printed as they are; other scalars get quotes if
 * they could be read as something other than a string. */
void yaml_write(const struct yaml *root, struct buf *out);

#endif
