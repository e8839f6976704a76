/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/kube/workload/variables.h"

#include "base/base.h"
#include "cli/kube/workload/downward.h"
#include "cli/kube/workload/template.h"

#include <ctype.h>

enum {
    VARIABLES_MAX = 4096,
    VALUE_BYTES_MAX = 256 << 10, /* of a template; Linux allows half of that for a value */
    TEXT_BYTES_MAX = 16 << 20,   /* of the whole input */
    OVERHEAD_BYTES = 256,        /* what each value counts for beside its text */
};

struct variable {
    const char *name; /* NULL for an argument */
    const struct yaml *at;
    const char *template;
    struct kube_entry *secret;
    const char *list; /* the cluster's secret with all variables whose names start with @name */
    const char *secret_name; /* by which others refer to that */
    bool replaced;           /* by a later one of the same name */
    bool referenced;
};

struct variable_list {
    struct variable *items;
    size_t n;
};

struct variables {
    struct variable_list env, entrypoint, command;
};

/* References multiply text, and so does envFrom in many containers. */
static bool charge(struct kube_container *c, const struct yaml *at, size_t bytes)
{
    size_t *used = &c->workload->all->text_bytes;
    if (*used > TEXT_BYTES_MAX)
        return false;
    *used += bytes + OVERHEAD_BYTES;
    if (*used > TEXT_BYTES_MAX)
        kube_error(c->k, at, "the variables and arguments are too large in total (limit %d MiB)",
                   TEXT_BYTES_MAX >> 20);
    return *used <= TEXT_BYTES_MAX;
}

static struct variable *find(const struct variable_list *list, const char *name)
{
    for (size_t i = list->n; i-- > 0;)
        if (!list->items[i].list && str_equal(list->items[i].name, name))
            return &list->items[i];
    return NULL;
}

/* --- references ------------------------------------------------------------------------------ */

/* True if @variable starts with the name of @service: "MY_DB_SERVICE_HOST" for "my-db". */
static bool is_named_after(const char *variable, const char *service)
{
    for (size_t i = 0; service[i]; i++)
        if (variable[i] != (service[i] == '-' ? '_' : toupper((unsigned char)service[i])))
            return false;
    return true;
}

/* The kubelet defines these for each Service. */
static const char *service_link(struct kube_container *c, const char *name)
{
    if (!str_ends(name, "_SERVICE_HOST") && !str_ends(name, "_SERVICE_PORT"))
        return NULL;
    KUBE_EACH (c->k, "Service", service) {
        if (!is_named_after(name, service->name) ||
            !str_equal(service->namespace, c->workload->object->namespace))
            continue;
        const char *rest = name + strlen(service->name);
        const struct yaml *ports = kube_list(c->k, service->root, "spec.ports");
        if (str_equal(rest, "_SERVICE_HOST"))
            return service->name;
        if (str_equal(rest, "_SERVICE_PORT") && kube_count(ports) > 0)
            return workload_peek(ports->items[0], "port");
    }
    return NULL;
}

/* Only the node knows which variables a secret of the cluster has. */
static const char *listed(struct kube_container *c, const char *name)
{
    const struct variable_list *env = &c->variables->env;
    for (const char *p = name; *p; p++)
        if (!isalnum((unsigned char)*p) && *p != '_')
            return NULL;
    for (size_t i = 0; *name && i < env->n; i++)
        if (env->items[i].list && str_starts(name, env->items[i].name))
            return kube_printf(c->k, "$(%s)", name);
    return NULL;
}

static const char *look_up(void *data, const char *name)
{
    struct kube_container *c = data;
    if (!charge(c, c->spec, 0))
        return NULL;
    struct variable *variable = find(&c->variables->env, name);
    if (!variable) {
        const char *link = service_link(c, name);
        return link ? link : listed(c, name);
    }
    variable->referenced = true;
    return variable->template;
}

static const char *quoted(struct kube *k, const char *text)
{
    struct buf out = BUF_INIT;
    template_quote(&out, text);
    return kube_own(k, buf_take(&out));
}

static const char *look_up_written(void *data, const char *name)
{
    struct kube_container *c = data;
    const struct yaml *item = workload_named(yaml_get(c->spec, "env"), name);
    const char *value = str_or_empty(workload_peek(item, "value"));
    return charge(c, c->spec, strlen(value)) && item ? quoted(c->k, value) : NULL;
}

static const char *expand(struct kube_container *c, const struct yaml *at, const char *text,
                          template_lookup_cb lookup)
{
    cleanup_buf struct buf out = BUF_INIT;
    if (!charge(c, at, 0))
        return "";
    const bool fits = template_expand(&out, text, lookup, c, VALUE_BYTES_MAX);
    if (!fits)
        kube_error(c->k, at, "is too long after its variables are expanded (limit %d KiB)",
                   VALUE_BYTES_MAX >> 10);
    return charge(c, at, out.len) && fits ? kube_own(c->k, buf_take(&out)) : "";
}

const char *variables_expand(struct kube_container *c, const struct yaml *at, const char *text)
{
    const char *template = expand(c, at, text, look_up);
    return template_has_reference(template) ? NULL : kube_own(c->k, template_text(template, false));
}

const char *variables_expand_for_probe(struct kube_container *c, const struct yaml *at,
                                       const char *text)
{
    return kube_own(c->k, template_text(expand(c, at, text, look_up_written), false));
}

/* --- reading --------------------------------------------------------------------------------- */

static void define(struct kube_container *c, struct variable variable)
{
    struct variable_list *env = &c->variables->env;
    if (env->n == VARIABLES_MAX) {
        kube_error(c->k, variable.at, "too many variables (limit %d)", VARIABLES_MAX);
        c->workload->all->text_bytes = SIZE_MAX; /* it is said once */
        return;
    }
    struct variable *earlier = variable.list ? NULL : find(env, variable.name);
    if (earlier)
        earlier->replaced = true;
    ARRAY_ADD(env->items, env->n) = variable;
}

/* @next is the index in env of the first entry that comes after this one. */
static void define_entry(struct kube_container *c, const char *name, const struct yaml *at,
                         struct kube_entry *entry, size_t next)
{
    struct kube *k = c->k;
    struct variable variable = {.name = name, .at = at};
    if (!entry || !charge(c, at, strlen(name) + (entry->data->secret ? 0 : entry->len)))
        return;
    if (!entry->data->secret) {
        variable.template = quoted(k, str_or_empty(entry->value));
        define(c, variable);
        return;
    }
    /* In "A=x$(A)" the secret needs another name than the variable that replaces it. */
    const struct yaml *env = yaml_get(c->spec, "env");
    variable.secret = entry;
    variable.secret_name = name;
    for (size_t i = next; env && env->kind == YAML_LIST && i < env->n; i++)
        if (variable.secret_name == name && str_equal(workload_peek(env->items[i], "name"), name))
            variable.secret_name = kube_printf(k, "%s__%zu", name, next);
    variable.template = kube_printf(k, "$(%s)", variable.secret_name);
    define(c, variable);
}

/* The keys of a Secret that is not in the input are not known, so one secret stands for all. */
static void define_list(struct kube_container *c, const struct yaml *at, const char *name,
                        const char *prefix)
{
    struct kube *k = c->k;
    const char *source = kube_printf(k, "%.200s.env", name);
    struct yaml *secrets = kube_put_map(k, k->compose, "secrets", NULL);
    if (!yaml_get(secrets, source))
        kube_warn(k, at,
                  "Secret %.64s is not in the input; add it with another -f, or run 'wherry secret "
                  "create %s FILE' with lines NAME=VALUE",
                  name, source);
    kube_put_bool(k, kube_put_key_map(k, secrets, source, at), "external", NULL, true);
    define(c, (struct variable){.name = prefix, .at = at, .template = "", .list = source});
}

static void read_env_from(struct kube_container *c, const struct yaml *item)
{
    struct kube *k = c->k;
    const struct yaml *secret = kube_map(k, item, "secretRef");
    const struct yaml *reference = secret ? secret : kube_map(k, item, "configMapRef");
    const char *prefix = str_or_empty(kube_text(k, item, "prefix"));
    const char *name = kube_required(k, reference, "name");
    const bool optional = kube_bool(k, reference, "optional", false);
    if (name && secret && !optional &&
        !kube_find(k, "Secret", c->workload->object->namespace, name)) {
        if (charge(c, item, 0))
            define_list(c, reference, name, prefix);
        return;
    }
    const struct kube_data *data =
        name ? kube_data_all(k, reference, secret, c->workload->object->namespace, name, optional)
             : NULL;
    for (size_t i = 0; data && i < data->entries_n && charge(c, item, 0); i++)
        define_entry(c, kube_printf(k, "%.255s%s", prefix, data->entries[i]->key), item,
                     data->entries[i], 0);
}

static struct kube_entry *read_key_reference(struct kube_container *c, const struct yaml *reference,
                                             bool secret)
{
    struct kube *k = c->k;
    const char *name = kube_required(k, reference, "name");
    const char *key = kube_required(k, reference, "key");
    const bool optional = kube_bool(k, reference, "optional", false);
    return name && key ? kube_data_entry(k, reference, secret, c->workload->object->namespace, name,
                                         key, optional)
                       : NULL;
}

static void read_env(struct kube_container *c, const struct yaml *item, size_t index)
{
    struct kube *k = c->k;
    const char *name = kube_required(k, item, "name");
    const char *value = str_or_empty(kube_text(k, item, "value")), *template = NULL;
    const struct yaml *from = kube_map(k, item, "valueFrom");
    const struct yaml *secret = kube_map(k, from, "secretKeyRef");
    const struct yaml *reference = secret ? secret : kube_map(k, from, "configMapKeyRef");
    if (!name)
        return;
    if (kube_is_empty(from))
        template = expand(c, item, value, look_up);
    else if (*value)
        kube_error(k, kube_accept(k, item, ""), "has both value and valueFrom");
    else if (reference)
        define_entry(c, name, item, read_key_reference(c, reference, secret), index + 1);
    else
        template = downward_template(c, from);
    if (template && charge(c, item, strlen(name) + (from ? strlen(template) : 0)))
        define(c, (struct variable){.name = name, .at = item, .template = template});
}

static void read_words(struct kube_container *c, const char *field, struct variable_list *to)
{
    const struct yaml *list = workload_list(c->k, c->spec, field, VARIABLES_MAX);
    to->items = kube_own(c->k, mem_alloc(kube_count(list), sizeof(*to->items)));
    for (; to->n < kube_count(list); to->n++) {
        const struct yaml *at = list->items[to->n];
        to->items[to->n] = (struct variable){
            .at = at, .template = expand(c, at, str_or_empty(kube_text(c->k, at, "")), look_up)};
    }
}

static bool has_reference(const struct variable_list *list)
{
    for (size_t i = 0; i < list->n; i++) {
        const struct variable *v = &list->items[i];
        if (!v->secret && !v->replaced && template_has_reference(v->template))
            return true;
    }
    return false;
}

/* Init containers are expanded if their service is. */
static struct kube_container *owner_of(struct kube_container *c)
{
    return c->role == ROLE_INIT ? c->workload->main : c;
}

void variables_read(struct kube_container *c)
{
    struct kube *k = c->k;
    struct variables *v = c->variables = kube_own(k, mem_alloc(1, sizeof(*v)));
    const struct yaml *sources = workload_list(k, c->spec, "envFrom", POD_LIST_MAX);
    const struct yaml *env = workload_list(k, c->spec, "env", VARIABLES_MAX);
    if (c->workload->indexed)
        define(c, (struct variable){
                      .name = "JOB_COMPLETION_INDEX", .at = c->spec, .template = "$(task.index)"});
    for (size_t i = 0; i < kube_count(sources); i++)
        read_env_from(c, workload_item(k, sources, i));
    for (size_t i = 0; i < kube_count(env); i++)
        read_env(c, workload_item(k, env, i), i);
    kube_own(k, v->env.items);
    read_words(c, "command", &v->entrypoint);
    read_words(c, "args", &v->command);
    if (has_reference(&v->env) || has_reference(&v->entrypoint) || has_reference(&v->command))
        owner_of(c)->expands = true;
}

/* --- writing --------------------------------------------------------------------------------- */

static const char *text_of(struct kube_container *c, const struct variable *v)
{
    return kube_own(c->k, template_text(v->template, owner_of(c)->expands));
}

static void write_words(struct kube_container *c, const struct variable_list *words,
                        struct yaml *map, const char *key)
{
    for (size_t i = 0; i < words->n; i++)
        kube_add_text(c->k, kube_put_list(c->k, map, key, words->items[i].at), words->items[i].at,
                      text_of(c, &words->items[i]));
}

static void write_secret(struct kube_container *c, const struct variable *v, const char *name)
{
    struct kube *k = c->k;
    struct yaml *entry = kube_add_map(k, kube_put_list(k, c->options, "secrets", v->at), v->at);
    kube_put_text(k, entry, "source", NULL, v->list ? v->list : kube_entry_source(k, v->secret));
    kube_put_text(k, entry, "x-wherry.env", NULL, name);
    /* The node drops a secret's last line ending. Kubernetes does not, so it may be part of a key.
     */
    const char *value = v->list ? NULL : v->secret->value;
    if (str_ends(value, "\n"))
        kube_put_text(k, entry, "x-wherry.format", NULL,
                      str_ends(value, "\r\n") ? "{secret}\r\n" : "{secret}\n");
}

void variables_write(struct kube_container *c)
{
    struct kube *k = c->k;
    const struct variables *all = c->variables;
    write_words(c, &all->entrypoint, c->options, "entrypoint");
    write_words(c, &all->command, c->service, "command");
    for (size_t i = 0; i < all->env.n; i++) {
        const struct variable *v = &all->env.items[i];
        if (v->secret && v->referenced && v->secret_name != v->name)
            write_secret(c, v, v->secret_name);
        if (v->list)
            write_secret(c, v, kube_printf(k, "%.200s*", v->name));
        else if (v->secret && !v->replaced)
            write_secret(c, v, v->name);
        else if (!v->replaced)
            kube_put_key_text(k, kube_put_map(k, c->service, "environment", v->at), v->name, v->at,
                              text_of(c, v));
    }
    if (c->expands)
        kube_put_bool(k, c->service, "x-wherry.expand", NULL, true);
}
