/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/machine/cluster_file.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/net/hostport.h"
#include "base/time/cron.h"
#include "cli/common/log_history.h"
#include "cli/common/swap_options.h"
#include "cli/compose/compose_reader.h"
#include "cli/compose/yaml/yaml.h"
#include "cli/machine/cluster_access.h"
#include "cli/machine/node_flags.h"
#include "cli/machine/ssh.h"
#include "cli/text/registry_name.h"

#include <ctype.h>

enum {
    KEYS_MAX = 16,
    TEXT_MAX = 1 << 16,
};

/* Put the place before the message that @err has. */
static int locate(const struct yaml *at, struct err *err)
{
    err->code = ERR_INVALID;
    return err_wrap(err, "%d:%d", at->line, at->column);
}

#define MISTAKE(at, ...) (err_set(err, ERR_INVALID, __VA_ARGS__), locate(at, err))

static void *field_at(void *record, size_t offset)
{
    return (char *)record + offset;
}

/* --- values ----------------------------------------------------------------------------------- */

static const char *find_word(const char *text, const char *const *words)
{
    while (*words && strcasecmp(text, *words) != 0)
        words++;
    return *words;
}

static int read_switch(const char *key, const struct yaml *node, bool *ret, struct err *err)
{
    *ret = find_word(node->text, LIST("true", "yes", "on"));
    if (*ret || find_word(node->text, LIST("false", "no", "off")))
        return 0;
    return MISTAKE(node, "%s must be true or false, not '%.40s'", key, node->text);
}

static int read_choice(const char *key, const struct yaml *node, const char *const *words,
                       char **ret, struct err *err)
{
    cleanup_buf struct buf all = BUF_INIT;
    *ret = str_copy(find_word(node->text, words));
    for (size_t i = 0; words[i]; i++)
        buf_printf(&all, "%s%s", i == 0 ? "" : words[i + 1] ? ", " : " or ", words[i]);
    return *ret ? 0 : MISTAKE(node, "%s must be %s, not '%.40s'", key, all.data, node->text);
}

static int check_text(const char *key, const char *text, struct err *err)
{
    struct hostport_choice four, six;
    struct cron cron;
    int64_t ms, number;
    if (strlen(text) > TEXT_MAX)
        return err_set(err, ERR_INVALID, "%s is too long (limit %d bytes)", key, TEXT_MAX);
    if (str_equal(key, "host"))
        return ssh_check_host(text, err);
    if (str_equal(key, "swap"))
        return swap_options_parse_size(text, &number, err);
    if (str_equal(key, "sleep_reservation"))
        return swap_options_parse_reservation(text, &number, err);
    if (str_equal(key, "log_history"))
        return log_history_parse(text, &number, err);
    if (str_equal(key, "schedule") && !str_equal(text, "off"))
        return cron_parse(text, &cron, err);
    if (find_word(key, LIST("name", "runtime")) && !node_name_is_valid(text))
        return err_set(err, ERR_INVALID,
                       "'%.63s' is not a valid %s: use up to 63 letters, digits, '-', '_' and '.'",
                       text, key);
    if (find_word(key, LIST("address", "advertise")) &&
        hostport_parse_choices(key, text, &four, &six, err) < 0)
        return err_set(err, ERR_INVALID,
                       "%s must be an IP address with an optional port, or an IPv4 and an IPv6 "
                       "address separated by a comma, not '%.60s'",
                       key, text);
    if (str_equal(key, "after") && !compose_duration(text, &ms))
        return err_set(err, ERR_INVALID, "'after' must be a duration such as 5m, not '%.40s'",
                       text);
    if (str_equal(key, "ca") && !strstr(text, "-----BEGIN CERTIFICATE-----"))
        return err_set(err, ERR_INVALID,
                       "'ca' must contain the PEM certificate itself, after 'ca: |'");
    for (const char *c = text; *c && str_ends(key, "_env"); c++)
        if (!isalnum((unsigned char)*c) && *c != '_')
            return err_set(err, ERR_INVALID,
                           "%s must be the name of an environment variable, without the $", key);
    return 0;
}

static int read_text(const char *key, const struct yaml *node, char **ret, struct err *err)
{
    bool on;
    if (!*node->text && !str_equal(key, "spread"))
        return 0;
    if (str_equal(key, "role"))
        return read_choice(key, node, LIST("member", "witness"), ret, err);
    if (str_equal(key, "availability"))
        return read_choice(key, node, LIST("active", "pause", "drain"), ret, err);
    if (str_equal(key, "docker"))
        return read_choice(key, node, LIST("admin", "viewer"), ret, err);
    if (str_equal(key, "copies"))
        return read_choice(key, node, LIST("1", "2"), ret, err);
    if (str_equal(key, "encryption"))
        return read_choice(key, node, LIST("auto", "on", "wan", "off"), ret, err);
    if (str_equal(key, "kind"))
        return read_choice(key, node, notifier_kind_names, ret, err);
    if (str_equal(key, "rebalance") || str_equal(key, "require_post") ||
        str_equal(key, "safe_deploys") || str_equal(key, "usage_history")) {
        int rv = read_switch(key, node, &on, err);
        *ret = str_copy(on ? "on" : "off");
        return rv;
    }
    *ret = str_copy(node->text);
    return check_text(key, node->text, err) < 0 ? locate(node, err) : 0;
}

static int read_texts(const char *key, const struct yaml *node, char ***ret, size_t *ret_n,
                      struct err *err)
{
    size_t n = node->kind == YAML_LIST ? node->n : 1;
    *ret = mem_alloc(n + 1, sizeof(**ret));
    for (size_t i = 0; i < n; i++) {
        const struct yaml *item = node->kind == YAML_LIST ? node->items[i] : node;
        if (item->kind != YAML_SCALAR || strlen(item->text) > 1024)
            return MISTAKE(item, "%s must be a list of short strings", key);
        (*ret)[(*ret_n)++] = str_copy(item->text);
    }
    return 0;
}

/* A mapping, or a list of KEY=VALUE as in a Compose file. */
static int read_pairs(const char *key, const struct yaml *node, struct pair **ret, size_t *ret_n,
                      struct err *err)
{
    bool map = node->kind == YAML_MAP;
    if (node->kind == YAML_SCALAR)
        return MISTAKE(node, "%s must be a mapping, such as {zone: a}", key);
    for (size_t i = 0; i < node->n; i++) {
        const struct yaml *item = map ? node->pairs[i].value : node->items[i];
        const char *text = item->kind == YAML_SCALAR ? item->text : "";
        cleanup_free char *word =
            map ? str_printf("%s=%s", node->pairs[i].key->text, text) : str_copy(text);
        if (item->kind == YAML_LIST || item->kind == YAML_MAP)
            return MISTAKE(item, "%s must have scalar values", key);
        if (node_flags_add_pair(word, ret, ret_n, err) < 0)
            return locate(map ? node->pairs[i].key : item, err);
    }
    return 0;
}

/* --- records ---------------------------------------------------------------------------------- */

static int read_record(const struct record_type *type, const char *what, const struct yaml *node,
                       void *record, struct err *err);

/* The first field of each record is its name, which is the key. */
static int read_named(const struct field *f, const struct yaml *node, void **ret, size_t *ret_n,
                      struct err *err)
{
    if (node->kind != YAML_MAP)
        return MISTAKE(node, "%s must be a mapping by name: 'NAME: {...}', without a dash",
                       f->name);
    *ret = mem_alloc(node->n + 1, f->type->size);
    for (size_t i = 0; i < node->n; i++) {
        const struct yaml *key = node->pairs[i].key, *value = node->pairs[i].value;
        void *record = field_at(*ret, (*ret_n)++ * f->type->size);
        bool registry = f->type == &registry_spec_type;
        if ((registry ? registry_name_read(key->text, record, err)
                      : check_text("name", key->text, err)) < 0)
            return locate(key, err);
        if (!registry)
            *(char **)record = str_copy(key->text);
        int rv = str_equal(f->name, "machines") && value->kind == YAML_SCALAR
                     ? read_text("host", value, &((struct machine_spec *)record)->host, err)
                     : read_record(f->type, key->text, value, record, err);
        if (rv < 0)
            return rv;
    }
    return 0;
}

static int read_field(const struct field *f, const struct yaml *node, void *record, struct err *err)
{
    void *into = field_at(record, f->offset), *count = field_at(record, f->count_offset);
    char *end;
    if (node->kind == YAML_NULL)
        return 0;
    if (node->n > FLEET_MAX)
        return MISTAKE(node, "%s has too many entries (limit %d)", f->name, FLEET_MAX);
    if (f->kind == FIELD_KIND_RECORD)
        return read_record(f->type, f->name, node, into, err);
    if (f->kind == FIELD_KIND_STRINGS)
        return read_texts(f->name, node, into, count, err);
    if (f->kind == FIELD_KIND_LIST)
        return f->type == &pair_type ? read_pairs(f->name, node, into, count, err)
                                     : read_named(f, node, into, count, err);
    if (node->kind != YAML_SCALAR)
        return MISTAKE(node, "%s must be a single value", f->name);
    if (f->kind == FIELD_KIND_STRING)
        return read_text(f->name, node, into, err);
    if (f->kind == FIELD_KIND_BOOL)
        return read_switch(f->name, node, into, err);
    *(int64_t *)into = strtoll(node->text, &end, 10);
    return *end || *(int64_t *)into < 1 ? MISTAKE(node, "%s must be a positive integer", f->name)
                                        : 0;
}

static int unknown_key(const struct yaml *key, const char *const *keys, struct err *err)
{
    cleanup_buf struct buf all = BUF_INIT;
    const char *near = args_nearest(key->text, keys);
    if (find_word(key->text, LIST("password", "secret")))
        return MISTAKE(key,
                       "secrets are not allowed in this file: set %s_env to the name of an "
                       "environment variable instead",
                       key->text);
    if (near)
        return MISTAKE(key, "unknown key '%.40s' (did you mean '%s'?)", key->text, near);
    for (size_t i = 0; keys[i]; i++)
        buf_printf(&all, "%s%s", i ? ", " : "", keys[i]);
    return MISTAKE(key, "unknown key '%.40s'; valid keys: %s", key->text, all.data);
}

static int read_record(const struct record_type *type, const char *what, const struct yaml *node,
                       void *record, struct err *err)
{
    size_t first = type != &definition_type && str_equal(type->fields->name, "name");
    const char *keys[KEYS_MAX + 1] = {0};
    check(type->fields_n <= KEYS_MAX);
    if (node->kind != YAML_MAP && node->kind != YAML_NULL)
        return MISTAKE(node, "%.63s must be a mapping", what);
    for (size_t i = first; i < type->fields_n; i++)
        keys[i - first] = type->fields[i].name;
    for (size_t i = 0; node->kind == YAML_MAP && i < node->n; i++) {
        const struct yaml *key = node->pairs[i].key;
        size_t k = 0;
        while (keys[k] && !str_equal(keys[k], key->text))
            k++;
        if (!keys[k] && !str_starts(key->text, "x-"))
            return unknown_key(key, keys, err);
        if (keys[k] && read_field(&type->fields[first + k], node->pairs[i].value, record, err) < 0)
            return err->code;
    }
    return 0;
}

/* --- the whole -------------------------------------------------------------------------------- */

static void inherit_pairs(struct pair **own, size_t *own_n, const struct pair *pool, size_t n)
{
    for (size_t i = 0; i < n; i++)
        if (!pair_get(*own, *own_n, pool[i].key))
            pairs_set(own, own_n, pool[i].key, pool[i].value);
}

static bool inherit(const struct definition *d, struct machine_spec *m)
{
    for (size_t i = 0; i < d->pools_n; i++) {
        const struct machine_spec *pool = &d->pools[i];
        if (!str_equal(pool->name, m->pool))
            continue;
        m->runtime = m->runtime ? m->runtime : str_copy(pool->runtime);
        m->swap = m->swap ? m->swap : str_copy(pool->swap);
        m->role = m->role ? m->role : str_copy(pool->role);
        m->availability = m->availability ? m->availability : str_copy(pool->availability);
        inherit_pairs(&m->labels, &m->labels_n, pool->labels, pool->labels_n);
        inherit_pairs(&m->resources, &m->resources_n, pool->resources, pool->resources_n);
        pairs_set(&m->labels, &m->labels_n, "pool", pool->name);
        return true;
    }
    return false;
}

static const struct yaml *entry(const struct yaml *root, const char *section, size_t i)
{
    return yaml_get(root, section)->pairs[i].key;
}

static int settle(struct definition *d, const struct yaml *root, struct err *err)
{
    for (size_t i = 0; i < d->pools_n; i++)
        if (d->pools[i].host || d->pools[i].pool || d->pools[i].address || d->pools[i].advertise)
            return MISTAKE(
                entry(root, "pools", i),
                "host, pool, address and advertise must be set on a machine, not on a pool");
    for (size_t i = 0; i < d->machines_n; i++) {
        struct machine_spec *m = &d->machines[i];
        m->host = m->host ? m->host : str_copy(m->name);
        if (m->pool && !inherit(d, m))
            return MISTAKE(entry(root, "machines", i),
                           "pool '%.63s' of %s is not defined under pools:", m->pool, m->name);
        for (size_t k = 0; k < i; k++)
            if (str_equal(d->machines[k].host, m->host))
                return MISTAKE(entry(root, "machines", i), "%s has the same host as %s", m->name,
                               d->machines[k].name);
    }
    for (size_t i = 0; i < d->registries_n; i++)
        if (d->registries[i].password_env && !d->registries[i].username)
            return MISTAKE(entry(root, "registries", i), "password_env requires a username");
    for (size_t i = 0; i < d->notifiers_n; i++)
        if (d->notifiers[i].url && d->notifiers[i].url_env)
            return MISTAKE(entry(root, "notifiers", i), "url and url_env cannot be used together");
    return 0;
}

int cluster_file_parse(const char *file, const char *text, size_t len, struct definition *ret,
                       struct err *err)
{
    struct yaml_document document;
    struct yaml_error error;
    struct definition d = {0};
    struct err why = {0};
    if (yaml_parse(text, len, &document, &error) < 0)
        return err_set(err, ERR_INVALID, "%.80s:%d:%d: %s", file, error.line, error.column,
                       error.msg);
    if (!document.root || document.root->kind == YAML_NULL || document.later)
        err_set(
            &why, ERR_INVALID,
            "1:1: expected a single YAML document; run 'wherry machine export' to generate one");
    else if (read_record(&definition_type, "the file", document.root, &d, &why) == 0)
        settle(&d, document.root, &why);
    yaml_release(&document);
    if (why.code) {
        definition_cleanup(&d);
        return err_set(err, ERR_INVALID, "%.80s:%s", file, why.msg);
    }
    *ret = d;
    return 0;
}

int cluster_file_load(const char *path, struct definition *ret, struct err *err)
{
    cleanup_buf struct buf text = BUF_INIT;
    if (file_read(path, COMPOSE_FILE_MAX, &text, err) < 0)
        return err->code;
    return cluster_file_parse(path, str_or_empty(text.data), text.len, ret, err);
}
