/* SPDX-License-Identifier: Apache-2.0 */
/*
 * yaml - a YAML 1.2 document as a tree with positions, from libfyaml's events.
 *
 * Aliases are the node they point to, shared, and merge keys ("<<") are carried out, so a tree may
 * be a graph but never has a cycle. A text that would grow past the limits below when expanded is
 * refused, as are duplicate keys, keys that are no scalars, and tags but the
 * core schema's and the two that Compose has for merging. Pure; any thread.
 */
#ifndef WHERRY_CLI_COMPOSE_YAML_YAML_H
#define WHERRY_CLI_COMPOSE_YAML_YAML_H

#include <stdbool.h>
#include <stddef.h>

enum {
    YAML_DEPTH_MAX = 32,
    YAML_NODES_MAX = 50000,     /* written in the text */
    YAML_EXPANDED_MAX = 200000, /* with every alias replaced by its content */
    YAML_ANCHORS_MAX = 1000,
};

enum yaml_kind {
    YAML_NULL, /* nothing, "~" or "null", unquoted */
    YAML_SCALAR,
    YAML_LIST,
    YAML_MAP,
};

/* What the value of a key says of the same key in a file that it goes over. */
enum yaml_over {
    YAML_OVER_MERGE,
    YAML_OVER_RESET,   /* "!reset": the key is taken away; the value reads as nothing */
    YAML_OVER_REPLACE, /* "!override": this value alone */
};

struct yaml;

struct yaml_pair {
    struct yaml *key; /* a scalar */
    struct yaml *value;
};

struct yaml {
    enum yaml_kind kind;
    enum yaml_over over;
    bool plain; /* a scalar without quotes and no block */
    int line;   /* one-based */
    int column; /* one-based, in characters */
    char *text; /* scalars */
    struct yaml **items;
    struct yaml_pair *pairs;
    size_t n;           /* of items or pairs */
    size_t room;        /* for that many there is memory */
    size_t weight;      /* nodes in it, aliases expanded */
    const void *source; /* for the caller, who may note whose it is */
};

struct yaml_document {
    struct yaml *root;  /* NULL when the text holds no document */
    struct yaml *later; /* a list of the documents after the first, or NULL */
    struct yaml **nodes;
    size_t nodes_n;
};

struct yaml_error {
    int line;
    int column;
    char msg[240];
    bool syntax;        /* found by libfyaml */
    size_t empty_block; /* for the parser itself: see empty_block.h */
};

/* Parse @len bytes, saved as text_decode.h allows. Returns 0, or ERR_INVALID with @error filled
 * and
 * *@ret untouched. */
int yaml_parse(const char *text, size_t len, struct yaml_document *ret, struct yaml_error *error);

/* Where a reader differs from that. */
struct yaml_rules {
    size_t nodes_max;   /* in place of YAML_NODES_MAX */
    bool last_key_wins; /* of duplicate keys, as in kubectl */
    bool no_merging;    /* "<<" is a key like any other */
    bool has_secrets;   /* errors quote no alias or tag, which may be a password without quotes */
    int lines_before;   /* of the text in its file; errors count them, but nodes do not */
};

/* As yaml_parse() under @rules. */
int yaml_parse_by(const struct yaml_rules *rules, const char *text, size_t len,
                  struct yaml_document *ret, struct yaml_error *error);

/* Free the tree. */
void yaml_release(struct yaml_document *document);

/* For trees that are put together from others: a node without content at the place of @like, which
 * is freed with @document; another item; another pair, whose key is not there yet. */
struct yaml *yaml_new(struct yaml_document *document, enum yaml_kind kind, const struct yaml *like);
void yaml_add_item(struct yaml *list, struct yaml *item);
void yaml_add_pair(struct yaml *map, struct yaml *key, struct yaml *value);

/* The value of @key in @map, or NULL when it is not there or @map no mapping. */
const struct yaml *yaml_get(const struct yaml *map, const char *key);

#endif
