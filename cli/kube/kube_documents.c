/* SPDX-License-Identifier: Apache-2.0 */
/*
 * From the text of files to objects. Each document is parsed on its own, so that a mistake in one
 * hides nothing of the others, and the huge schemas of an operator need no parsing at all.
 */
#include "base/base.h"
#include "cli/compose/compose_files.h"
#include "cli/kube/kube_passes_internal.h"

#define CRD "CustomResourceDefinition"

enum {
    DOCUMENT_VALUES = 10, /* what even an empty document counts for, since it needs a parser */
};

struct document {
    const struct compose_file *file;
    const char *text;
    int lines_before;
};

static bool is_full(const struct kube *k)
{
    return k->values_n > KUBE_VALUES_MAX || k->bytes > KUBE_INPUT_MAX ||
           k->objects_n > KUBE_OBJECTS_MAX;
}

/* A copy without shared nodes, so that each has one path and one mark. */
static struct kube_node *copy(struct kube *k, const struct document *d, const struct yaml *from,
                              const struct kube_object *object)
{
    const struct yaml place = {
        .line = from->line + d->lines_before, .column = from->column, .source = d->file};
    struct kube_node *node =
        kube_node_new(k, from->kind, &place, from->kind == YAML_NULL ? "" : from->text);
    node->yaml.plain = from->plain;
    node->object = object;
    k->bytes += strlen(str_or_empty(from->text));
    for (size_t i = 0; i < from->n && !is_full(k); i++) {
        const bool is_list = from->kind == YAML_LIST;
        struct kube_node *child =
            copy(k, d, is_list ? from->items[i] : from->pairs[i].value, object);
        child->parent = node;
        child->index = i;
        if (is_list) {
            yaml_add_item(&node->yaml, &child->yaml);
            continue;
        }
        struct kube_node *key = copy(k, d, from->pairs[i].key, object);
        if (key->yaml.kind == YAML_NULL) { /* a key such as "null" is text */
            free(key->yaml.text);
            key->yaml.text = str_copy(from->pairs[i].key->text);
            key->yaml.kind = YAML_SCALAR;
        }
        key->parent = node;
        key->key = child->key = &key->yaml;
        yaml_add_pair(&node->yaml, &key->yaml, &child->yaml);
    }
    return node;
}

static const char *text_at(const struct yaml *map, const char *key)
{
    const struct yaml *value = yaml_get(map, key);
    return value && value->kind == YAML_SCALAR && *value->text ? value->text : NULL;
}

static void refuse(struct kube *k, const struct document *d, const struct yaml *at, const char *why)
{
    compose_error_at(k->errs, d->file->name, d->lines_before + at->line, at->column, "%s", why);
}

static bool is_rendered(const struct document *d)
{
    return str_starts(d->text, "---\n# Source: ");
}

static const char *why_no_object(const struct yaml *root)
{
    if (yaml_get(root, "services"))
        return "this is a Compose file, which cannot be combined with Kubernetes manifests; "
               "translate those with 'wherry convert' first";
    if (yaml_get(root, "Error"))
        return "this is an error message, not a manifest; the command that renders them has failed";
    if (yaml_get(root, "apiVersion") && yaml_get(root, "name") && yaml_get(root, "version"))
        return "this is a Helm chart; render it first: helm template NAME CHART | wherry deploy -f "
               "- NAME";
    if (yaml_get(root, "LAST DEPLOYED"))
        return "this is a report of 'helm install'; use the output of 'helm template' or 'helm get "
               "manifest'";
    if (text_at(root, "kind"))
        return "expected a Kubernetes object, but apiVersion: is missing or misspelled";
    if (text_at(root, "apiVersion"))
        return "expected a Kubernetes object, but kind: is missing or misspelled";
    return "expected a Kubernetes object, with apiVersion: and kind:";
}

static void add_object(struct kube *k, const struct document *d, const struct yaml *root)
{
    const char *kind = text_at(root, "kind"), *version = text_at(root, "apiVersion");
    const struct yaml *items = str_ends(kind, "List") ? yaml_get(root, "items") : NULL;
    if (root->kind == YAML_NULL || (root->kind == YAML_MAP && root->n == 0) || is_full(k))
        return;
    if (items || root->kind == YAML_LIST) {
        items = items ? items : root;
        if (items->kind != YAML_LIST && items->kind != YAML_NULL)
            refuse(k, d, items, "items: must be a list");
        for (size_t i = 0; items->kind == YAML_LIST && i < items->n; i++)
            add_object(k, d, items->items[i]);
        return;
    }
    if (!kind && yaml_get(root, "Pulled") && yaml_get(root, "Digest"))
        return; /* Helm prints that before a chart from a registry */
    if (!kind || !version) {
        refuse(k, d, root, why_no_object(root));
        return;
    }
    const struct yaml *metadata = yaml_get(root, "metadata");
    const char *slash = strchr(version, '/'), *name = text_at(metadata, "name");
    struct kube_object *object = kube_own(k, mem_alloc(1, sizeof(*object)));
    object->group = kube_printf(k, "%.*s", slash ? (int)(slash - version) : 0, version);
    object->kind = kube_printf(k, "%s", kind);
    object->name = kube_printf(k, "%s", str_or_empty(name));
    object->rendered = is_rendered(d);
    object->root = &copy(k, d, root, object)->yaml;
    object->namespace = text_at(yaml_get(object->root, "metadata"), "namespace");
    LIST_ADD(k->objects) = object;
}

/* A definition is refused or skipped by its name, so a stand-in will do. */
static void add_definition(struct kube *k, const struct document *d, const char *kind_line)
{
    const char *name = strstr(d->text, "\n  name: ");
    struct kube_object *object = kube_own(k, mem_alloc(1, sizeof(*object)));
    struct yaml place = {.line = d->lines_before + 1, .column = 1, .source = d->file};
    for (const char *c = d->text; c < kind_line; c++)
        place.line += *c == '\n';
    name = name ? name + strlen("\n  name: ") : "";
    name += strspn(name, " \"'");
    struct kube_node *root = kube_node_new(k, YAML_MAP, &place, NULL);
    root->object = object;
    *object =
        (struct kube_object){.group = "apiextensions.k8s.io",
                             .kind = CRD,
                             .name = kube_printf(k, "%.*s", (int)strcspn(name, " \"'\n"), name),
                             .root = &root->yaml};
    LIST_ADD(k->objects) = object;
}

/* The line at which a template's action stands where a key or value should, or 0. */
static int find_template(const char *text)
{
    int number = 1;
    for (const char *line = text; *line; number++) {
        const size_t len = strcspn(line, "\n");
        const char *start = line + strspn(line, " -"), *colon = memchr(line, ':', len);
        if (str_starts(start, "{{") ||
            (colon && str_starts(colon + 1 + strspn(colon + 1, " "), "{{")))
            return number;
        line += len + (line[len] == '\n');
    }
    return 0;
}

static void report_syntax(struct kube *k, const struct document *d, const struct yaml_error *error)
{
    const int action = find_template(d->text);
    const char *name = d->file->name;
    const int line = error->line - d->lines_before;
    if (action > 0 && action <= line && action >= line - 1)
        compose_error_at(k->errs, name, d->lines_before + action, 1,
                         "this is a template; render its chart first: helm template NAME CHART | "
                         "wherry deploy -f - NAME");
    else if (!error->syntax && (strstr(d->text, "kind: " CRD) || strstr(d->text, "\"" CRD "\"")))
        compose_error_at(k->errs, name, d->lines_before + 1, 1,
                         "has a " CRD ": this is an operator, which needs the Kubernetes API");
    else
        compose_error_at(k->errs, name, error->line, error->column, "%s", error->msg);
}

/* The number of the second line of @text that starts with @key, or 0. */
static int find_repeated(const char *text, const char *key)
{
    int number = 1, seen = 0;
    for (const char *line = text; *line; line += *line == '\n', number++) {
        if (str_starts(line, key) && ++seen == 2)
            return number;
        line += strcspn(line, "\n");
    }
    return 0;
}

/* Since the last key wins, two objects in one document would leave only the second. A chart with
 * that mistake installs in Kubernetes, and its user cannot easily fix it. */
static void check_separator(struct kube *k, const struct document *d)
{
    static const char what[] = "a second object starts here; put a line '---' before it";
    const int kind = find_repeated(d->text, "kind:");
    const int version = find_repeated(d->text, "apiVersion:");
    if (kind == 0 || find_repeated(d->text, "metadata:") == 0)
        return;
    const int line = d->lines_before + (version > 0 && version < kind ? version : kind);
    if (is_rendered(d))
        compose_warn_at(k->errs, d->file->name, line, "%s, or the first is ignored", what);
    else
        compose_error_at(k->errs, d->file->name, line, 1, "%s", what);
}

static void read_document(struct kube *k, const struct document *d, size_t len)
{
    const struct yaml_rules rules = {.nodes_max = KUBE_VALUES_MAX,
                                     .last_key_wins = true,
                                     .has_secrets = true,
                                     .lines_before = d->lines_before};
    const char *definition = strstr(d->text, "\nkind: " CRD "\n");
    struct yaml_document parsed;
    struct yaml_error error;
    if (definition) {
        add_definition(k, d, definition + 1);
    } else if (yaml_parse_by(&rules, d->text, len, &parsed, &error) < 0) {
        report_syntax(k, d, &error);
    } else {
        k->values_n += DOCUMENT_VALUES + (parsed.root ? parsed.root->weight : 0) +
                       (parsed.later ? parsed.later->weight : 0);
        if (!parsed.later)
            check_separator(k, d);
        if (parsed.root)
            add_object(k, d, parsed.root);
        if (parsed.later)
            add_object(k, d, parsed.later);
        yaml_release(&parsed);
    }
}

/* The length of the JSON object that @text starts with, if another one follows it; else 0. */
static size_t json_length(const char *text)
{
    size_t depth = 0, i = strspn(text, " \t\n");
    bool quoted = false;
    if (text[i] != '{' || text[i + 1 + strspn(text + i + 1, " \t\n")] != '"')
        return 0;
    for (; text[i]; i++) {
        if (quoted && text[i] == '\\' && text[i + 1])
            i++;
        else if (text[i] == '"')
            quoted = !quoted;
        else if (!quoted && text[i] == '{')
            depth++;
        else if (!quoted && text[i] == '}' && --depth == 0)
            return text[i + 1 + strspn(text + i + 1, " \t\n")] == '{' ? i + 1 : 0;
    }
    return 0;
}

/* The length of the first document of the @len bytes at @text. Wherever "---" starts a line, YAML
 * starts a document, even inside quotes. */
static size_t document_length(const char *text, size_t len)
{
    const size_t json = json_length(text);
    if (json > 0)
        return json;
    for (const char *at = text; (at = memmem(at, len - (size_t)(at - text), "\n---", 4)); at++)
        if (strchr(" \t\n", at[4]) && *text != '%') /* a directive belongs to what follows */
            return (size_t)(at + 1 - text);
    return len;
}

static void read_source(struct kube *k, const struct kube_source *source)
{
    struct compose_file *file = kube_own(k, mem_alloc(1, sizeof(*file)));
    struct document d = {.file = file};
    *file = (struct compose_file){.name = source->name, .named = true};
    for (size_t at = 0, len; at < source->text.len && !is_full(k) && k->errs->more == 0;
         at += len) {
        const char *start = source->text.data + at;
        len = document_length(start, source->text.len - at);
        cleanup_buf struct buf text = BUF_INIT;
        buf_append(&text, start, len);
        d.text = str_or_empty(text.data);
        const bool is_whole = !source->cut || at + len < source->text.len;
        if (is_whole || strstr(d.text, "\nkind: " CRD "\n"))
            read_document(k, &d, len);
        for (size_t i = 0; i < len; i++)
            d.lines_before += start[i] == '\n';
    }
}

const char *kube_objects_read(struct kube *k, const struct kube_input *input)
{
    for (size_t i = 0; i < input->sources_n; i++) {
        const struct kube_source *source = &input->sources[i];
        const char *text = source->text.data;
        if (!source->found || source->cut || kube_is_manifest(text, source->text.len))
            read_source(k, source);
        else if (kube_text_has_key(str_or_empty(text), "services"))
            compose_error_at(k->errs, source->name, 0, 0,
                             "is a Compose file; specify it with -f instead of its directory");
        else if (!kube_text_is_blank(text))
            compose_warn_at(k->errs, source->name, 0, "is not a manifest, and is ignored");
        if (source->cut || is_full(k))
            return source->name;
    }
    return NULL;
}
