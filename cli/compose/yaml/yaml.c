/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/compose/yaml/yaml.h"

#include "base/base.h"
#include "base/text/text_decode.h"
#include "cli/compose/yaml/empty_block.h"
#include "cli/compose/yaml/text_encoding.h"
#include "cli/compose/yaml/yaml_indentation.h"
#include "cli/text/utf8.h"

#include <libfyaml.h>
#include <stdarg.h>

enum {
    MENDED_MAX = 32, /* each costs another pass */
};

struct anchor {
    char *name;
    struct yaml *node;
    bool complete; /* an alias inside its own anchor would be a cycle */
};

struct parser {
    const struct yaml_rules *rules;
    const char *text;
    struct fy_parser *fy;
    struct fy_diag *diag; /* collects the library's errors */
    struct yaml_document document;
    struct anchor *anchors;
    size_t anchors_n;
    size_t merged; /* pairs looked at for merge keys */
    bool too_deep;
    int line; /* of the last node with a mark: a value that is not there has none */
    int column;
    struct yaml_error *error;
};

static int fail(struct parser *p, int line, int column, const char *fmt, ...)
    __attribute__((format(printf, 4, 5)));

static int fail(struct parser *p, int line, int column, const char *fmt, ...)
{
    p->error->line = line;
    p->error->column = column;
    p->error->syntax = false;
    p->error->empty_block = 0;
    va_list args;
    va_start(args, fmt);
    vsnprintf(p->error->msg, sizeof(p->error->msg), fmt, args);
    va_end(args);
    return ERR_INVALID;
}

/* --- nodes --------------------------------------------------------------------------------- */

static struct yaml *add_node(struct yaml_document *d, enum yaml_kind kind)
{
    if ((d->nodes_n & (d->nodes_n - 1)) == 0)
        d->nodes = mem_resize(d->nodes, d->nodes_n ? d->nodes_n * 2 : 1, sizeof(*d->nodes));
    struct yaml *node = mem_alloc(1, sizeof(*node));
    node->kind = kind;
    node->weight = 1;
    d->nodes[d->nodes_n++] = node;
    return node;
}

struct yaml *yaml_new(struct yaml_document *document, enum yaml_kind kind, const struct yaml *like)
{
    struct yaml *node = add_node(document, kind);
    node->line = like->line;
    node->column = like->column;
    node->source = like->source;
    return node;
}

static struct yaml *node_new(struct parser *p, enum yaml_kind kind, struct fy_event *event)
{
    struct yaml *node = add_node(&p->document, kind);
    const struct fy_mark *mark = fy_event_start_mark(event);
    /* A value that is left out stands at its key; libfyaml 0.8 would mark the colon. */
    bool left_out = event->type == FYET_SCALAR &&
                    fy_token_scalar_style(event->scalar.value) == FYSS_PLAIN &&
                    fy_token_get_text_length(event->scalar.value) == 0;
    if (mark && !left_out) {
        p->line = mark->line + 1;
        p->column = mark->column + 1;
    }
    node->line = p->line;
    node->column = p->column;
    return node;
}

static int add_weight(struct parser *p, struct yaml *node, const struct yaml *child)
{
    node->weight += child->weight;
    if (node->weight > YAML_EXPANDED_MAX && node->weight > p->rules->nodes_max)
        return fail(p, child->line, child->column,
                    "too many values after expanding aliases (limit %d); use fewer aliases",
                    YAML_EXPANDED_MAX);
    return 0;
}

void yaml_release(struct yaml_document *document)
{
    for (size_t i = 0; i < document->nodes_n; i++) {
        struct yaml *node = document->nodes[i];
        free(node->text);
        free(node->items);
        free(node->pairs);
        free(node);
    }
    free(document->nodes);
    *document = (struct yaml_document){0};
}

const struct yaml *yaml_get(const struct yaml *map, const char *key)
{
    if (!map || map->kind != YAML_MAP)
        return NULL;
    for (size_t i = 0; i < map->n; i++)
        if (strcmp(map->pairs[i].key->text, key) == 0)
            return map->pairs[i].value;
    return NULL;
}

/* --- anchors and aliases ------------------------------------------------------------------- */

/* Note the anchor of @node; *@ret_index is its place or SIZE_MAX. */
static int anchor_add(struct parser *p, struct fy_token *token, struct yaml *node,
                      size_t *ret_index)
{
    *ret_index = SIZE_MAX;
    const char *name = token ? fy_token_get_text0(token) : NULL;
    if (!name)
        return 0;
    if (p->anchors_n == YAML_ANCHORS_MAX)
        return fail(p, node->line, node->column, "too many anchors (limit %d)", YAML_ANCHORS_MAX);
    p->anchors = mem_resize(p->anchors, p->anchors_n + 1, sizeof(*p->anchors));
    p->anchors[p->anchors_n] = (struct anchor){.name = str_copy(name), .node = node};
    *ret_index = p->anchors_n++;
    return 0;
}

static void anchor_complete(struct parser *p, size_t index)
{
    if (index != SIZE_MAX)
        p->anchors[index].complete = true;
}

static int find_alias(struct parser *p, struct fy_event *event, struct yaml **ret)
{
    const struct fy_mark *mark = fy_event_start_mark(event);
    int line = mark ? mark->line + 1 : 1, column = mark ? mark->column + 1 : 1;
    const char *name = fy_token_get_text0(event->alias.anchor);
    for (size_t i = p->anchors_n; name && i-- > 0;) {
        if (strcmp(p->anchors[i].name, name) != 0)
            continue;
        if (!p->anchors[i].complete)
            return fail(p, line, column, "alias '*%.60s' is inside its own anchor", name);
        *ret = p->anchors[i].node;
        return 0;
    }
    if (p->rules->has_secrets)
        return fail(p, line, column,
                    "a value that starts with '*' needs quotes, unless it names an earlier anchor");
    if (name && name[0] == '.')
        return fail(p, line, column, "a value that starts with '*' needs quotes: \"*%.60s\"", name);
    return fail(p, line, column, "anchor '&%.60s' is not defined before this alias",
                name ? name : "");
}

/* --- mappings: duplicates and merge keys --------------------------------------------------- */

static int compare_pairs(const void *a, const void *b)
{
    const struct yaml_pair *x = a, *y = b;
    int order = strcmp(x->key->text, y->key->text);
    if (order == 0)
        order = x->key->line < y->key->line ? -1 : x->key->line > y->key->line;
    if (order == 0)
        order = x->key->column < y->key->column ? -1 : x->key->column > y->key->column;
    return order;
}

static int compare_text(const void *key, const void *pair)
{
    return strcmp(key, ((const struct yaml_pair *)pair)->key->text);
}

/* A copy of the pairs sorted by key, which the caller frees. */
static struct yaml_pair *sorted_pairs(const struct yaml *map)
{
    struct yaml_pair *sorted = mem_alloc(map->n + 1, sizeof(*sorted));
    if (map->n > 0) {
        memcpy(sorted, map->pairs, map->n * sizeof(*sorted));
        qsort(sorted, map->n, sizeof(*sorted), compare_pairs);
    }
    return sorted;
}

static int refuse_duplicates(struct parser *p, const struct yaml *map)
{
    cleanup_free struct yaml_pair *sorted = sorted_pairs(map);
    for (size_t i = 1; i < map->n; i++)
        if (strcmp(sorted[i - 1].key->text, sorted[i].key->text) == 0)
            return fail(p, sorted[i].key->line, sorted[i].key->column,
                        "duplicate key '%.60s' (first defined on line %d)", sorted[i].key->text,
                        sorted[i - 1].key->line);
    return 0;
}

static void drop_duplicates(struct yaml *map)
{
    cleanup_free struct yaml_pair *sorted = sorted_pairs(map);
    size_t kept = 0;
    for (size_t i = 1; i < map->n; i++)
        if (strcmp(sorted[i - 1].key->text, sorted[i].key->text) == 0)
            sorted[i - 1].key->over = YAML_OVER_RESET; /* which no key can be in the text */
    for (size_t i = 0; i < map->n; i++)
        if (map->pairs[i].key->over != YAML_OVER_RESET)
            map->pairs[kept++] = map->pairs[i];
    map->n = kept;
}

void yaml_add_pair(struct yaml *map, struct yaml *key, struct yaml *value)
{
    if (map->n == map->room) {
        map->room = 2 * map->room + 4;
        map->pairs = mem_resize(map->pairs, map->room, sizeof(*map->pairs));
    }
    map->pairs[map->n++] = (struct yaml_pair){key, value};
}

/* Add the pairs of @from whose keys @map has not. */
static int merge_one(struct parser *p, struct yaml *map, const struct yaml *from)
{
    if (from->kind != YAML_MAP)
        return fail(p, from->line, from->column, "'<<' requires a mapping or a list of mappings");
    p->merged += from->n;
    if (p->merged > YAML_EXPANDED_MAX)
        return fail(p, from->line, from->column, "merge keys add too many values (limit %d)",
                    YAML_EXPANDED_MAX);
    cleanup_free struct yaml_pair *sorted = sorted_pairs(map);
    size_t own = map->n;
    for (size_t i = 0; i < from->n; i++) {
        const struct yaml_pair *pair = &from->pairs[i];
        if (bsearch(pair->key->text, sorted, own, sizeof(*sorted), compare_text))
            continue;
        yaml_add_pair(map, pair->key, pair->value);
        if (add_weight(p, map, pair->key) < 0 || add_weight(p, map, pair->value) < 0)
            return ERR_INVALID;
    }
    return 0;
}

/* Replace the key "<<" of @map by what it merges in. */
static int merge(struct parser *p, struct yaml *map)
{
    for (size_t i = 0; i < map->n; i++) {
        const struct yaml *key = map->pairs[i].key, *value = map->pairs[i].value;
        if (!key->plain || strcmp(key->text, "<<") != 0)
            continue;
        memmove(&map->pairs[i], &map->pairs[i + 1], (map->n - i - 1) * sizeof(*map->pairs));
        map->n--;
        if (value->kind != YAML_LIST)
            return merge_one(p, map, value);
        for (size_t k = 0; k < value->n; k++)
            if (merge_one(p, map, value->items[k]) < 0)
                return ERR_INVALID;
        return 0;
    }
    return 0;
}

/* --- events -------------------------------------------------------------------------------- */

/* Fill the error with the first that libfyaml collected. */
static int library_error(struct parser *p)
{
    void *prev = NULL;
    struct fy_diag_error *e = fy_diag_errors_iterate(p->diag, &prev);
    if (e)
        fail(p, e->line > 0 ? e->line : 1, e->column > 0 ? e->column : 1, "YAML: %.200s",
             e->msg ? e->msg : "syntax error");
    else
        fail(p, 1, 1, "YAML: syntax error");
    p->error->syntax = true;
    return ERR_INVALID;
}

static int next_event(struct parser *p, struct fy_event **ret)
{
    *ret = fy_parser_parse(p->fy);
    return *ret ? 0 : library_error(p);
}

static bool is_null_text(const char *text)
{
    static const char *const names[] = {"", "~", "null", "Null", "NULL"};
    for (size_t i = 0; i < ARRAY_SIZE(names); i++)
        if (strcmp(text, names[i]) == 0)
            return true;
    return false;
}

/* The core schema's tags say what is plain to see; "!!str" makes text of "null" and "1". The two
 * of Compose are noted. */
static int check_tag(struct parser *p, struct fy_token *token, struct yaml *node)
{
    static const char *const known[] = {"str",  "int", "float", "bool",
                                        "null", "map", "seq",   "merge"};
    static const char prefix[] = "tag:yaml.org,2002:";
    if (!token)
        return 0;
    const char *tag = fy_token_get_text0(token);
    tag = tag ? tag : "";
    if (strcmp(tag, "!reset") == 0 || strcmp(tag, "!override") == 0) {
        node->over = tag[1] == 'r' ? YAML_OVER_RESET : YAML_OVER_REPLACE;
        return 0;
    }
    if (str_starts(tag, prefix)) {
        const char *name = tag + sizeof(prefix) - 1;
        if (strcmp(name, "str") == 0 && node->kind <= YAML_SCALAR) {
            node->kind = YAML_SCALAR;
            node->plain = false;
        }
        for (size_t i = 0; i < ARRAY_SIZE(known); i++)
            if (strcmp(name, known[i]) == 0)
                return 0;
    }
    if (p->rules->has_secrets)
        return fail(p, node->line, node->column,
                    "a value that starts with '!' needs quotes; tags are not supported");
    return fail(p, node->line, node->column, "tag '%.60s' is not supported yet; remove it", tag);
}

/* Fails so that yaml_parse_by() fixes the text and tries again. */
static int check_block(struct parser *p, struct fy_event *event, const struct yaml *node)
{
    const struct fy_mark *start = fy_event_start_mark(event), *end = fy_event_end_mark(event);
    const size_t at =
        start && end ? empty_block_find(p->text, start->input_pos, end->input_pos) : 0;
    if (at == 0)
        return 0;
    fail(p, node->line - 1, 1, "too many empty block scalars (limit %d); write \"\" instead",
         MENDED_MAX);
    p->error->empty_block = at;
    return ERR_INVALID;
}

static int parse_scalar(struct parser *p, struct fy_event *event, struct yaml *node)
{
    size_t len = 0;
    const char *text = fy_token_get_text(event->scalar.value, &len);
    enum fy_scalar_style style = fy_token_scalar_style(event->scalar.value);
    if ((style == FYSS_LITERAL || style == FYSS_FOLDED) && check_block(p, event, node) < 0)
        return ERR_INVALID;
    node->plain = style == FYSS_PLAIN;
    if (style == FYSS_SINGLE_QUOTED || style == FYSS_DOUBLE_QUOTED)
        node->column--; /* to the quote, which the library does not count in */
    if (text && memchr(text, 0, len))
        return fail(p, node->line, node->column, "string contains a NUL byte");
    node->text = mem_alloc(len + 1, 1);
    memcpy(node->text, text ? text : "", len);
    if (node->plain && is_null_text(node->text))
        node->kind = YAML_NULL;
    int rc = check_tag(p, event->scalar.tag, node);
    if (node->over == YAML_OVER_RESET)
        node->kind = YAML_NULL;
    return rc;
}

static int parse_node(struct parser *p, struct fy_event *event, int depth, struct yaml **ret);

/* Only a key has a counterpart in another file. */
static int refuse_over(struct parser *p, const struct yaml *node)
{
    if (node->over == YAML_OVER_MERGE)
        return 0;
    return fail(p, node->line, node->column,
                "tag '%s' can only be used on the value of a key, as in 'ports: %s'",
                node->over == YAML_OVER_RESET ? "!reset" : "!override",
                node->over == YAML_OVER_RESET ? "!reset []" : "!override [\"80:80\"]");
}

void yaml_add_item(struct yaml *list, struct yaml *item)
{
    if (list->n == list->room) {
        list->room = 2 * list->room + 4;
        list->items = mem_resize(list->items, list->room, sizeof(*list->items));
    }
    list->items[list->n++] = item;
}

static int parse_list(struct parser *p, struct yaml *node, int depth)
{
    for (;;) {
        struct fy_event *event;
        if (next_event(p, &event) < 0)
            return ERR_INVALID;
        struct yaml *item = NULL;
        bool end = event->type == FYET_SEQUENCE_END;
        int rc = end ? 0 : parse_node(p, event, depth + 1, &item);
        fy_parser_event_free(p->fy, event);
        if (rc < 0 || end)
            return rc;
        yaml_add_item(node, item);
        if (refuse_over(p, item) < 0 || add_weight(p, node, item) < 0)
            return ERR_INVALID;
    }
}

static int parse_value(struct parser *p, int depth, struct yaml **ret)
{
    struct fy_event *event;
    if (next_event(p, &event) < 0)
        return ERR_INVALID;
    int rc = parse_node(p, event, depth + 1, ret);
    fy_parser_event_free(p->fy, event);
    return rc;
}

static int parse_map(struct parser *p, struct yaml *node, int depth)
{
    for (;;) {
        struct fy_event *event;
        if (next_event(p, &event) < 0)
            return ERR_INVALID;
        struct yaml *key = NULL, *value = NULL;
        bool end = event->type == FYET_MAPPING_END, scalar = event->type == FYET_SCALAR;
        int rc = end ? 0 : parse_node(p, event, depth + 1, &key);
        fy_parser_event_free(p->fy, event);
        if (rc < 0)
            return rc;
        if (end)
            break;
        if (!scalar)
            return fail(p, key->line, key->column, "a key must be a plain string");
        if (refuse_over(p, key) < 0 || parse_value(p, depth, &value) < 0)
            return ERR_INVALID;
        yaml_add_pair(node, key, value);
        if (add_weight(p, node, key) < 0 || add_weight(p, node, value) < 0)
            return ERR_INVALID;
    }
    if (p->rules->last_key_wins)
        drop_duplicates(node);
    else if (refuse_duplicates(p, node) < 0)
        return ERR_INVALID;
    return p->rules->no_merging ? 0 : merge(p, node);
}

static int parse_collection(struct parser *p, struct fy_event *event, int depth, struct yaml *node)
{
    bool list = event->type == FYET_SEQUENCE_START;
    size_t anchor;
    p->too_deep = depth >= YAML_DEPTH_MAX;
    if (p->too_deep)
        return fail(p, node->line, node->column, "nested too deeply (limit %d levels)",
                    YAML_DEPTH_MAX);
    if (check_tag(p, list ? event->sequence_start.tag : event->mapping_start.tag, node) < 0 ||
        anchor_add(p, list ? event->sequence_start.anchor : event->mapping_start.anchor, node,
                   &anchor) < 0)
        return ERR_INVALID;
    int rc = list ? parse_list(p, node, depth) : parse_map(p, node, depth);
    if (node->over == YAML_OVER_RESET) {
        node->kind = YAML_NULL;
        node->n = 0;
    }
    anchor_complete(p, anchor);
    return rc;
}

/* Read the node that @event starts. */
static int parse_node(struct parser *p, struct fy_event *event, int depth, struct yaml **ret)
{
    if (event->type == FYET_ALIAS)
        return find_alias(p, event, ret);
    bool scalar = event->type == FYET_SCALAR, list = event->type == FYET_SEQUENCE_START;
    if (!scalar && !list && event->type != FYET_MAPPING_START)
        return fail(p, 1, 1, "YAML: syntax error");
    struct yaml *node = node_new(p, scalar ? YAML_SCALAR : (list ? YAML_LIST : YAML_MAP), event);
    if (p->document.nodes_n > p->rules->nodes_max)
        return fail(p, node->line, node->column, "too many values (limit %zu)",
                    p->rules->nodes_max);
    *ret = node;
    if (!scalar)
        return parse_collection(p, event, depth, node);
    size_t anchor;
    if (parse_scalar(p, event, node) < 0 || anchor_add(p, event->scalar.anchor, node, &anchor) < 0)
        return ERR_INVALID;
    anchor_complete(p, anchor);
    return 0;
}

/* An empty document, as after a last "---", adds nothing. */
static int parse_document(struct parser *p, struct fy_event *event)
{
    struct yaml_document *d = &p->document;
    struct yaml *root = NULL;
    if (parse_node(p, event, 0, &root) < 0 || !root || refuse_over(p, root) < 0)
        return ERR_INVALID;
    if (!d->root || d->root->kind == YAML_NULL) {
        d->root = root;
        return 0;
    }
    if (root->kind == YAML_NULL)
        return 0;
    if (!d->later)
        d->later = yaml_new(d, YAML_LIST, root);
    yaml_add_item(d->later, root);
    return add_weight(p, d->later, root);
}

static int parse_stream(struct parser *p)
{
    for (;;) {
        struct fy_event *event = fy_parser_parse(p->fy);
        if (!event)
            return fy_parser_get_stream_error(p->fy) ? library_error(p) : 0;
        int rc = 0;
        switch (event->type) {
        case FYET_NONE:
        case FYET_STREAM_START:
        case FYET_STREAM_END:
        case FYET_DOCUMENT_END:
        case FYET_DOCUMENT_START:
            break;
        case FYET_MAPPING_START:
        case FYET_MAPPING_END:
        case FYET_SEQUENCE_START:
        case FYET_SEQUENCE_END:
        case FYET_SCALAR:
        case FYET_ALIAS:
            rc = parse_document(p, event);
            break;
        }
        fy_parser_event_free(p->fy, event);
        if (rc < 0)
            return rc;
    }
}

/* --- bytes --------------------------------------------------------------------------------- */

/* Refuse what is no text before the library sees it. */
static int check_bytes(struct parser *p, const char *text, size_t len)
{
    int line = 1, column = 1;
    for (size_t i = 0; i < len;) {
        unsigned char c = (unsigned char)text[i];
        size_t n = utf8_length(text + i, len - i);
        if (n == 0)
            return fail(p, line, column, "byte 0x%02x is not valid UTF-8; save the file as UTF-8",
                        c);
        if ((c < 0x20 && c != '\t' && c != '\n' && c != '\r') || c == 0x7f)
            return fail(p, line, column, "control character 0x%02x; is this a text file?", c);
        column = c == '\n' ? 1 : column + 1;
        line += c == '\n';
        i += n;
    }
    return 0;
}

/* For libfyaml's diagnostics, which are collected and not printed. */
static void no_output(struct fy_diag *diag, void *user, const char *text, size_t len)
{
    (void)diag;
    (void)user;
    (void)text;
    (void)len;
}

/* How much of the text is enough to see whether it is nested too deeply: up to where so many more
 * brackets were opened than closed. They may also stand in some text. */
static size_t deep_length(const char *text, size_t len)
{
    size_t open = 0;
    for (size_t i = 0; i < len; i++) {
        if (text[i] == '[' || text[i] == '{')
            open++;
        else if (open > 0 && (text[i] == ']' || text[i] == '}'))
            open--;
        if (open > YAML_DEPTH_MAX)
            return i + 1;
    }
    return len;
}

static int parse_text(const struct yaml_rules *rules, const char *text, size_t len,
                      struct yaml_document *ret, struct yaml_error *error, bool *ret_too_deep)
{
    struct parser p = {.rules = rules, .text = text, .error = error, .line = 1, .column = 1};
    struct fy_diag_cfg quiet;
    fy_diag_cfg_default(&quiet);
    quiet.fp = NULL;
    quiet.output_fn = no_output;
    p.diag = fy_diag_create(&quiet);
    check(p.diag);
    fy_diag_set_collect_errors(p.diag, true);
    struct fy_parse_cfg config = {.flags = FYPCF_DEFAULT_VERSION_1_2 | FYPCF_JSON_NONE |
                                           FYPCF_SLOPPY_FLOW_INDENTATION,
                                  .diag = p.diag};
    p.fy = fy_parser_create(&config);
    check(p.fy);
    int rc = fy_parser_set_string(p.fy, text, len) == 0 ? parse_stream(&p)
                                                        : fail(&p, 1, 1, "YAML: syntax error");
    fy_parser_destroy(p.fy);
    fy_diag_destroy(p.diag);
    for (size_t i = 0; i < p.anchors_n; i++)
        free(p.anchors[i].name);
    free(p.anchors);
    if (rc < 0)
        yaml_release(&p.document);
    else
        *ret = p.document;
    *ret_too_deep = p.too_deep;
    return rc;
}

static int parse_plain(const struct yaml_rules *rules, const char *text, size_t len,
                       struct yaml_document *ret, struct yaml_error *error)
{
    struct parser p = {.error = error};
    if (check_bytes(&p, text, len) < 0)
        return ERR_INVALID;
    /* The library takes hundreds of bytes for each bracket of a line before it tells of the first.
     */
    struct yaml_document begin = {0};
    bool too_deep = false;
    size_t some = deep_length(text, len);
    if (some < len && parse_text(rules, text, some, &begin, error, &too_deep) == 0)
        yaml_release(&begin);
    return too_deep ? ERR_INVALID : parse_text(rules, text, len, ret, error, &too_deep);
}

/* Text from a web page has characters that look right. The parser stumbles there, or a line later.
 */
static void name_lookalike(char *text, int first_line, struct yaml_error *error)
{
    for (int n = first_line; text && n <= error->line; n++) {
        const char *line = strsep(&text, "\n");
        const char *name = n >= error->line - 1 ? text_encoding_lookalike(line) : NULL;
        size_t len = strlen(error->msg);
        if (name) {
            snprintf(error->msg + len, sizeof(error->msg) - len, "; line %d contains %s", n, name);
            return;
        }
    }
}

int yaml_parse(const char *text, size_t len, struct yaml_document *ret, struct yaml_error *error)
{
    return yaml_parse_by(&(struct yaml_rules){.nodes_max = YAML_NODES_MAX}, text, len, ret, error);
}

int yaml_parse_by(const struct yaml_rules *rules, const char *text, size_t len,
                  struct yaml_document *ret, struct yaml_error *error)
{
    cleanup_buf struct buf plain = BUF_INIT;
    text_decode(text, len, &plain);
    int rc = parse_plain(rules, str_or_empty(plain.data), plain.len, ret, error);
    for (int i = 0; rc < 0 && i < MENDED_MAX; i++) {
        if (error->empty_block)
            empty_block_fix(&plain, error->empty_block);
        else if (!text_encoding_fix(&plain, error))
            break;
        rc = parse_plain(rules, plain.data, plain.len, ret, error);
    }
    if (rc == 0)
        return 0;
    error->line += rules->lines_before;
    if (error->syntax)
        yaml_indentation_explain(str_or_empty(plain.data), rules->lines_before + 1, error);
    name_lookalike(plain.data, rules->lines_before + 1, error);
    return rc;
}
