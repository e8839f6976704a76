/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/compose/compose_files.h"

#include "base/base.h"

/* Services of which each extends the one after it: on the stack. */
struct chain {
    const struct chain *before;
    const struct yaml_pair *pair;
    size_t length;
};

struct target {
    char *service;
    char *file;
    const struct yaml *service_at, *file_at;
};

static void read_service(struct reader *r, const struct yaml *value, void *object)
{
    struct target *target = object;
    target->service_at = value;
    compose_read_text(r, value, &target->service);
}

static void read_file(struct reader *r, const struct yaml *value, void *object)
{
    struct target *target = object;
    target->file_at = value;
    compose_read_text(r, value, &target->file);
}

static const struct compose_key keys[] = {
    {"service", .read = read_service},
    {"file", .read = read_file},
};

static void read_target(struct reader *r, const struct yaml *extends, struct target *ret)
{
    if (extends->kind == YAML_MAP)
        compose_section(r, extends, keys, ARRAY_SIZE(keys), ret);
    else
        read_service(r, extends, ret);
    if (extends->kind == YAML_MAP && !yaml_get(extends, "service"))
        compose_error(r, extends, "requires service:, the name of the service to extend");
}

static void put_name(struct buf *out, const struct yaml_pair *pair)
{
    const struct compose_file *file = pair->key->source;
    buf_printf(out, "%.64s%s%s%s", pair->key->text, file ? " (" : "", file ? file->name : "",
               file ? ")" : "");
}

/* From where the circle is closed: "a → b → a". */
static void put_chain(struct buf *out, const struct chain *chain, const struct yaml_pair *end)
{
    if (chain->pair != end)
        put_chain(out, chain->before, end);
    put_name(out, chain->pair);
    buf_puts(out, " → ");
}

static bool is_circle(struct reader *r, const struct yaml *at, const struct chain *chain,
                      const struct yaml_pair *pair)
{
    for (const struct chain *c = chain; c; c = c->before) {
        if (c->pair != pair)
            continue;
        cleanup_buf struct buf text = BUF_INIT;
        put_chain(&text, chain, pair);
        put_name(&text, pair);
        compose_error(r, at, "a service cannot extend itself: %s", text.data);
        return true;
    }
    return false;
}

/* The pair that @target means, perhaps in another file, whose services are *@ret_services. */
static struct yaml_pair *find(struct reader *r, const struct target *target,
                              const struct yaml **services)
{
    const struct compose_file *file = NULL;
    if (target->file) {
        file = compose_file_open(r, target->file_at, target->file, NULL, false);
        if (!file)
            return NULL;
        *services = yaml_get(file->document.root, "services");
    }
    const struct yaml *all = *services;
    for (size_t i = 0; all && all->kind == YAML_MAP && i < all->n; i++)
        if (strcmp(all->pairs[i].key->text, target->service) == 0)
            return &all->pairs[i];
    compose_error(r, target->service_at, "service '%.64s' not found%s%s", target->service,
                  file ? " in " : " in this file", file ? file->name : "");
    return NULL;
}

/* @service without the key extends. */
static struct yaml *without(struct reader *r, const struct yaml *service)
{
    struct yaml *map = yaml_new(&r->merged, YAML_MAP, service);
    for (size_t i = 0; i < service->n; i++)
        if (strcmp(service->pairs[i].key->text, "extends") != 0)
            yaml_add_pair(map, service->pairs[i].key, service->pairs[i].value);
    return map;
}

static bool extend(struct reader *r, const struct yaml *services, struct yaml_pair *pair,
                   const struct chain *before);

/* What the last service of @chain, one of @services, extends, whole; NULL after reporting. */
static struct yaml *base_of(struct reader *r, const struct yaml *services,
                            const struct yaml *extends, const struct chain *chain)
{
    struct target target = {0};
    read_target(r, extends, &target);
    struct yaml_pair *base =
        target.service && (target.file || !target.file_at) ? find(r, &target, &services) : NULL;
    free(target.service);
    free(target.file);
    if (!base || is_circle(r, extends, chain, base))
        return NULL;
    if (chain->length == COMPOSE_CHAIN_MAX) {
        compose_error(r, extends, "the extends chain is too long (limit %d services)",
                      COMPOSE_CHAIN_MAX);
        return NULL;
    }
    if (!extend(r, services, base, chain))
        return NULL;
    if (base->value->kind == YAML_MAP)
        return base->value;
    compose_error(r, base->value, "must be a mapping to be extended");
    return NULL;
}

/* Have the value of @pair, one of @services, be the whole service. */
static bool extend(struct reader *r, const struct yaml *services, struct yaml_pair *pair,
                   const struct chain *before)
{
    const struct yaml *extends = yaml_get(pair->value, "extends");
    struct chain chain = {before, pair, before ? before->length + 1 : 1};
    if (!extends || extends->kind == YAML_NULL)
        return true;
    struct compose_trail outer = compose_suspend(r);
    compose_enter(r, "services");
    compose_enter(r, pair->key->text);
    size_t service = compose_enter(r, "extends");
    struct yaml *base = base_of(r, services, extends, &chain);
    compose_leave(r, service);
    pair->value = without(r, pair->value); /* also after an error: it is told once */
    if (base)
        pair->value = compose_merge_service(r, base, pair->value);
    compose_resume(r, outer);
    return base;
}

void compose_extend(struct reader *r, struct yaml *root)
{
    const struct yaml *services = yaml_get(root, "services");
    for (size_t i = 0; services && services->kind == YAML_MAP && i < services->n; i++)
        extend(r, services, &services->pairs[i], NULL);
}
