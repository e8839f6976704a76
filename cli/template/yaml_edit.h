/* SPDX-License-Identifier: Apache-2.0 */
/*
 * yaml_edit - change a YAML tree that has no aliases, and find the variables in it. Pure.
 *
 * A @map or @node argument may be NULL or of the wrong kind. It is then treated as having no keys,
 * items or text.
 */
#ifndef WHERRY_CLI_TEMPLATE_YAML_EDIT_H
#define WHERRY_CLI_TEMPLATE_YAML_EDIT_H

#include "cli/compose/yaml/yaml.h"

/* Return the value of @key in @map, or NULL. */
struct yaml *yaml_edit_find(const struct yaml *map, const char *key);

/* Return the text of the scalar @node, or NULL. */
const char *yaml_edit_text(const struct yaml *node);

/* Return the number of items if @node is a list, and otherwise 0. */
size_t yaml_edit_items(const struct yaml *node);

/* Return a new scalar of @document. It is written with quotes if it needs them. */
struct yaml *yaml_edit_scalar(struct yaml_document *document, const char *text);

/* Turn @node into a scalar with a copy of @text. */
void yaml_edit_set_text(struct yaml *node, const char *text);

/* Return the value of @key in the mapping @map. If the value is missing or not of @kind, it is
 * first replaced with an empty node of @kind. */
struct yaml *yaml_edit_ensure(struct yaml_document *document, struct yaml *map, const char *key,
                              enum yaml_kind kind);

/* Remove the item or pair at @index of @node. */
void yaml_edit_remove_at(struct yaml *node, size_t index);

/* Remove @key from @map. Returns its value, or NULL. */
struct yaml *yaml_edit_remove(struct yaml *map, const char *key);

/* Call @visit for each scalar below @node that is not a key. */
void yaml_edit_each_scalar(struct yaml *node, void (*visit)(void *data, struct yaml *scalar),
                           void *data);

/* This is one "$NAME" or "${NAME...}" in a text. */
struct variable_use {
    char name[256];
    char sign;      /* the operator: '-' (default), '?' (required), '+' (alternative), or 0 */
    char word[256]; /* the text after the operator; "" if it is too long or has variables */
};

/* Find the next variable reference in *@text, and advance *@text past the variable's name. Returns
 * false if there is none. */
bool variable_use_next(const char **text, struct variable_use *ret);

#endif
