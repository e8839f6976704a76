/* SPDX-License-Identifier: Apache-2.0 */
/*
 * include (Compose specification, "include"): what another file defines is there as if it stood in
 * this one, but for its paths and the defaults of its variables, which are its own. What this one
 * defines too is merged over it.
 */
#include "cli/compose/compose_files.h"

#include "base/base.h"

struct texts {
    char **items;
    size_t n;
};

/* One entry of include. */
struct entry {
    const struct yaml *at;
    struct texts paths, env_files;
    char *directory; /* NULL: that of the first path */
};

static void texts_release(struct texts *texts)
{
    for (size_t i = 0; i < texts->n; i++)
        free(texts->items[i]);
    free(texts->items);
}

static void read_texts(struct reader *r, const struct yaml *value, struct texts *ret)
{
    bool single = value->kind == YAML_SCALAR;
    if (!single && !compose_is_list(r, value, "a path or a list of paths"))
        return;
    for (size_t i = 0; i < (single ? 1 : value->n); i++) {
        char *text = compose_text(r, single ? value : value->items[i]);
        if (text && !*text)
            compose_error(r, value, "the path must not be empty");
        if (text)
            compose_strings_add(&ret->items, &ret->n, text);
    }
}

static void read_paths(struct reader *r, const struct yaml *value, void *object)
{
    read_texts(r, value, &((struct entry *)object)->paths);
}

static void read_env_files(struct reader *r, const struct yaml *value, void *object)
{
    read_texts(r, value, &((struct entry *)object)->env_files);
}

static void read_directory(struct reader *r, const struct yaml *value, void *object)
{
    cleanup_free char *text = compose_text(r, value);
    if (text)
        ((struct entry *)object)->directory = compose_path(r, value, text);
}

static const struct compose_key keys[] = {
    {"path", .read = read_paths},
    {"project_directory", .read = read_directory},
    {"env_file", .read = read_env_files},
};

/* --- into one tree ------------------------------------------------------------------------------
 */

static const char *name_of(const struct reader *r, const struct yaml *at)
{
    const struct compose_file *file = at->source;
    return file ? file->name : r->file;
}

static const char *directory_of(const struct reader *r, const struct yaml *at)
{
    const struct compose_file *file = at->source;
    return file ? file->directory : r->directory;
}

static bool is_equal(const struct yaml *a, const struct yaml *b)
{
    if (a == b)
        return true;
    if (a->kind != b->kind || a->n != b->n || a->plain != b->plain ||
        strcmp(str_or_empty(a->text), str_or_empty(b->text)) != 0)
        return false;
    for (size_t i = 0; i < a->n; i++)
        if (a->kind == YAML_LIST ? !is_equal(a->items[i], b->items[i])
                                 : strcmp(a->pairs[i].key->text, b->pairs[i].key->text) != 0 ||
                                       !is_equal(a->pairs[i].value, b->pairs[i].value))
            return false;
    return true;
}

/* A file may be included twice, and two files may name one external network, say. What has paths in
 * it is the same in one folder only. */
static bool is_same(const struct reader *r, const char *section, const struct yaml_pair *a,
                    const struct yaml_pair *b)
{
    bool paths = strcmp(section, "networks") != 0 && strcmp(section, "volumes") != 0;
    return is_equal(a->value, b->value) &&
           (!paths || strcmp(directory_of(r, a->key), directory_of(r, b->key)) == 0);
}

static struct yaml_pair *find(const struct yaml *map, const char *key)
{
    for (size_t i = 0; i < map->n; i++)
        if (strcmp(map->pairs[i].key->text, key) == 0)
            return &map->pairs[i];
    return NULL;
}

static struct yaml *merge_definition(struct reader *r, const char *section,
                                     const struct yaml_pair *base, struct yaml *over)
{
    size_t before = compose_enter(r, base->key->text);
    struct yaml *merged = str_equal(section, "services")
                              ? compose_merge_service(r, base->value, over)
                              : compose_merge_roots(r, base->value, over);
    compose_leave(r, before);
    return merged;
}

/* Add the definitions of @from to @section, which is called @name. Those that it has already are
 * merged over them if it @overrides, and else must be the same. */
static void add_definitions(struct reader *r, const char *name, const struct yaml *from,
                            struct yaml *section, bool overrides)
{
    size_t own = section->n;
    for (size_t i = 0; i < from->n && compose_may_merge(r, from, own + 1); i++) {
        const struct yaml_pair *pair = &from->pairs[i];
        if (pair->value->over == YAML_OVER_RESET)
            continue;
        struct yaml_pair *other = own ? find(section, pair->key->text) : NULL;
        if (!other)
            yaml_add_pair(section, pair->key, pair->value);
        else if (is_same(r, name, other, pair))
            continue;
        else if (overrides)
            other->value = merge_definition(r, name, pair, other->value);
        else
            compose_error(
                r, other->key,
                "'%.64s' is also defined in the included file %s:%d:%d; rename one of them",
                pair->key->text, name_of(r, pair->key), pair->key->line, pair->key->column);
    }
}

/* As yaml_get(), but NULL for what is reset. */
static const struct yaml *get_set(const struct yaml *map, const char *key)
{
    const struct yaml *value = yaml_get(map, key);
    return value && value->over != YAML_OVER_RESET ? value : NULL;
}

/* A copy of @map, which may be NULL, in which @key has @value. An alias may have @map elsewhere. */
static struct yaml *with_pair(struct reader *r, const struct yaml *map, struct yaml *key,
                              struct yaml *value)
{
    struct yaml *copy = yaml_new(&r->merged, YAML_MAP, map ? map : key);
    for (size_t i = 0; map && i < map->n && compose_may_merge(r, map, 1); i++)
        if (strcmp(map->pairs[i].key->text, key->text) != 0)
            yaml_add_pair(copy, map->pairs[i].key, map->pairs[i].value);
    yaml_add_pair(copy, key, value);
    return copy;
}

/* False also for a service that is invalid, or under the rule of one whose network it shares. */
static bool lacks_egress(const struct yaml *service)
{
    const struct yaml *own = get_set(service, "x-wherry"), *mode = get_set(service, "network_mode");
    return service->kind == YAML_MAP && service->over != YAML_OVER_RESET &&
           (!own || own->kind == YAML_MAP || own->kind == YAML_NULL) && !get_set(own, "egress") &&
           !(mode && str_starts(str_or_empty(mode->text), "service:"));
}

/* Give the egress rule at the top of the included @root to its services that have none, because
 * the top itself is not included. */
static void pass_egress_down(struct reader *r, struct yaml *root)
{
    struct yaml_pair *top = find(root, "x-wherry"), *services = find(root, "services");
    if (!get_set(get_set(root, "x-wherry"), "egress") || !services ||
        services->value->kind != YAML_MAP)
        return;
    const struct yaml_pair *rule = find(top->value, "egress");
    struct yaml *all = yaml_new(&r->merged, YAML_MAP, services->value);
    for (size_t i = 0; i < services->value->n; i++) {
        struct yaml *service = services->value->pairs[i].value;
        if (lacks_egress(service))
            service = with_pair(r, service, top->key,
                                with_pair(r, get_set(service, "x-wherry"), rule->key, rule->value));
        yaml_add_pair(all, services->value->pairs[i].key, service);
    }
    services->value = all;
}

/* Nothing else reads @top, the x-wherry of a file that @root includes, so a misspelt egress would
 * leave its services without a rule unnoticed. */
static void warn_of_ignored_keys(struct reader *r, const struct yaml *top, const struct yaml *root)
{
    for (size_t i = 0; top && top->kind == YAML_MAP && i < top->n; i++) {
        const struct yaml_pair *pair = &top->pairs[i];
        const char *name = pair->key->text;
        if (pair->value->over == YAML_OVER_RESET || str_equal(name, "egress") ||
            str_starts(name, "x-"))
            continue;
        if (str_equal(name, "sleep"))
            compose_warn(r, pair->value,
                         "sleep is ignored at the top of an included file; set it on its services, "
                         "or at the top of the main file");
        else if (!get_set(get_set(root, "x-wherry"), name))
            compose_warn(
                r, pair->key,
                "'%.64s' is ignored: at the top of an included file, only 'egress' applies", name);
    }
}

static void add_root(struct reader *r, const struct yaml *from, struct yaml *root, bool overrides)
{
    static const char *const sections[] = {"services", "networks", "volumes", "configs", "secrets"};
    for (size_t i = 0; i < ARRAY_SIZE(sections); i++) {
        struct yaml_pair *there = find(from, sections[i]), *here = find(root, sections[i]);
        if (!there || there->value->kind == YAML_NULL)
            continue;
        size_t before = compose_enter(r, sections[i]);
        if (compose_is_map(r, there->value, "a mapping")) {
            /* A mapping of its own: an alias may have it elsewhere. */
            struct yaml *section = yaml_new(&r->merged, YAML_MAP, there->value);
            if (here && here->value->kind == YAML_MAP)
                for (size_t k = 0; k < here->value->n; k++)
                    yaml_add_pair(section, here->value->pairs[k].key, here->value->pairs[k].value);
            add_definitions(r, sections[i], there->value, section, overrides);
            if (here)
                here->value = section;
            else
                yaml_add_pair(root, there->key, section);
        }
        compose_leave(r, before);
    }
}

/* --- files ------------------------------------------------------------------------------------ */

/* True, once reported, when @file is among those that include it. */
static bool is_circle(struct reader *r, const struct yaml *at, const struct compose_file *file)
{
    const struct compose_file *by = file->by;
    while (by && strcmp(by->path, file->path) != 0)
        by = by->by;
    if (!by && strcmp(r->project.file, file->path) != 0)
        return false;
    cleanup_buf struct buf chain = (struct buf)BUF_INIT;
    buf_puts(&chain, file->name);
    for (const struct compose_file *f = file->by; f; f = f == by ? NULL : f->by) {
        cleanup_free char *rest = buf_take(&chain);
        chain = (struct buf)BUF_INIT;
        buf_printf(&chain, "%s → %s", f->name, rest);
    }
    compose_error(r, at, "a file cannot include itself: %s%s%s", by ? "" : r->file, by ? "" : " → ",
                  chain.data);
    return true;
}

static void gather(struct reader *r, struct yaml *root, int depth);

/* Open the file at @i; the others of @e have the folder and the variables of the @first. */
static struct compose_file *open_path(struct reader *r, const struct entry *e, size_t i,
                                      const struct compose_file *first)
{
    struct compose_file *file = compose_file_open(r, e->at, e->paths.items[i],
                                                  first ? first->directory : e->directory, true);
    if (!file)
        return NULL;
    file->by = e->at->source;
    if (is_circle(r, e->at, file))
        return NULL;
    for (size_t k = 0; k < e->env_files.n; k++)
        compose_read_defaults(r, e->at, e->env_files.items[k], true, &file->defaults);
    cleanup_free char *usual = str_printf("%s/.env", file->directory);
    if (e->env_files.n == 0)
        compose_read_defaults(r, e->at, usual, false, &file->defaults);
    return file;
}

/* The tree of all files of @e; NULL after reporting. */
static struct yaml *read_files(struct reader *r, const struct entry *e, int depth)
{
    struct compose_file *first = NULL;
    struct yaml *all = NULL;
    for (size_t i = 0; i < e->paths.n; i++) {
        struct compose_file *file = open_path(r, e, i, first);
        if (!file)
            return NULL;
        struct compose_trail before = compose_suspend(r);
        gather(r, file->document.root, depth + 1);
        all = all ? compose_merge_roots(r, all, file->document.root) : file->document.root;
        compose_resume(r, before);
        first = first ? first : file;
    }
    return all;
}

/* Add to @included what @item, an entry in @root, names. */
static void include(struct reader *r, const struct yaml *item, const struct yaml *root,
                    struct yaml *included, int depth)
{
    struct entry e = {.at = item};
    size_t errors = r->errs->n;
    if (item->kind == YAML_MAP)
        compose_section(r, item, keys, ARRAY_SIZE(keys), &e);
    else
        read_texts(r, item, &e.paths);
    if (e.paths.n == 0 && r->errs->n == errors)
        compose_error(r, item, "requires path:, the file to include");
    if (depth == COMPOSE_CHAIN_MAX)
        compose_error(r, item, "includes are nested too deeply (limit %d files)",
                      COMPOSE_CHAIN_MAX);
    struct yaml *all = r->errs->n == errors ? read_files(r, &e, depth) : NULL;
    if (all) {
        struct compose_trail before = compose_suspend(r);
        pass_egress_down(r, all);
        warn_of_ignored_keys(r, get_set(all, "x-wherry"), root);
        add_root(r, all, included, false);
        compose_resume(r, before);
    }
    texts_release(&e.paths);
    texts_release(&e.env_files);
    free(e.directory);
}

/* Have @root be whole; the path of messages is the top. */
static void gather(struct reader *r, struct yaml *root, int depth)
{
    compose_extend(r, root);
    struct yaml_pair *entry = root->kind == YAML_MAP ? find(root, "include") : NULL;
    if (!entry || entry->value->kind == YAML_NULL)
        return;
    const struct yaml *list = entry->value;
    /* A file that is included again is the same tree, and must not be merged twice. */
    entry->value = yaml_new(&r->merged, YAML_NULL, list);
    struct yaml *included = yaml_new(&r->merged, YAML_MAP, list);
    size_t before = compose_enter(r, "include");
    if (compose_is_list(r, list, "a list of files"))
        for (size_t i = 0; i < list->n; i++)
            include(r, list->items[i], root, included, depth);
    compose_leave(r, before);
    add_root(r, included, root, true);
}

void compose_gather(struct reader *r, struct yaml *root)
{
    gather(r, root, 0);
}
