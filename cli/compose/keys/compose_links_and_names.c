/* SPDX-License-Identifier: Apache-2.0 */
/* Reads links, and service names with dots or capitals, which other tools allow. */
#include "cli/compose/keys/compose_container.h"

#include "base/base.h"
#include "base/digest.h"

#include <ctype.h>

enum {
    LINKS_MAX = 256,
    HASH_BYTES = 3,
    STEM_MAX = 56, /* leaves room for the hash in 63 bytes */
};

/* --- links --------------------------------------------------------------------------------- */

/* NAME[:ALIAS]. Only the linking service knows the alias: two may each have their own "db". */
static void read_link(struct reader *r, const struct yaml *at, struct compose_draft *draft,
                      bool own)
{
    struct spec *spec = &draft->service->spec;
    cleanup_free char *name = compose_text(r, at);
    if (!name)
        return;
    char *alias = name;
    strsep(&alias, ":");
    compose_check_name(r, at, name);
    if (own)
        compose_imply_dependency(r, draft, at, name);
    if (!alias || str_equal(alias, name))
        return;
    compose_check_name(r, at, alias);
    LIST_ADD(spec->links) = (struct pair){str_copy(alias), str_copy(name)};
}

static void read_links(struct reader *r, const struct yaml *value, struct compose_draft *draft,
                       bool own)
{
    if (value->kind == YAML_NULL || !compose_is_list(r, value, "a list of NAME or NAME:ALIAS"))
        return;
    for (size_t i = 0; i < value->n && compose_has_room(r, value->items[i], i, LINKS_MAX); i++)
        read_link(r, value->items[i], draft, own);
}

void compose_read_links(struct reader *r, const struct yaml *value, void *object)
{
    size_t before = compose_enter(r, "links");
    read_links(r, value, object, true);
    compose_leave(r, before);
}

void compose_read_external_links(struct reader *r, const struct yaml *value, void *object)
{
    read_links(r, value, object, false);
}

/* --- names of services --------------------------------------------------------------------- */

/* "My.App" as "my-app"; may be empty. */
static void stem_of(const char *name, char out[STEM_MAX + 1])
{
    str_fill(out, STEM_MAX + 1, name + strspn(name, "._-"));
    for (char *c = out; *c; c++)
        *c = (char)(*c == '.' ? '-' : tolower((unsigned char)*c));
}

/* True when another service, active or not, or its container answers to @stem. */
static bool is_contested(const struct reader *r, const char *name, const char *stem)
{
    char other[STEM_MAX + 1];
    for (size_t i = 0; i < r->services->n; i++) {
        const struct yaml_pair *pair = &r->services->pairs[i];
        const struct yaml *container = yaml_get(pair->value, "container_name");
        stem_of(pair->key->text, other);
        if (!str_equal(pair->key->text, name) &&
            (str_equal(other, stem) ||
             (container && strcasecmp(str_or_empty(container->text), stem) == 0)))
            return true;
    }
    return false;
}

char *compose_cluster_name(const struct reader *r, const char *name)
{
    if (name_is_valid(name))
        return str_copy(name);
    char stem[STEM_MAX + 1], hex[2 * HASH_BYTES + 1];
    unsigned char hash[DIGEST_BYTES];
    stem_of(name, stem);
    if (*stem && !is_contested(r, name, stem))
        return str_copy(stem);
    digest_of(name, strlen(name), hash);
    hex_encode(hash, HASH_BYTES, hex);
    return str_printf("%s%s%s", stem, *stem ? "-" : "", hex);
}

static void replace(char **name, const char *from, const char *to)
{
    if (!str_equal(*name, from))
        return;
    free(*name);
    *name = str_copy(to);
}

static void rename_service(struct reader *r, const struct compose_draft *draft)
{
    struct compose_service *service = draft->service;
    char *written = service->written = service->name;
    service->name = compose_cluster_name(r, written);
    compose_warn(
        r, draft->key,
        "service '%.64s' is called '%s' in commands; other services can reach it by either name",
        written, service->name);
    for (size_t i = 0; i < service->spec.networks_n; i++) {
        struct attachment *network = &service->spec.networks[i];
        compose_strings_add(&network->aliases, &network->aliases_n, str_copy(written));
    }
    for (size_t i = 0; i < r->project.services_n; i++) {
        struct spec *spec = &r->project.services[i].spec;
        replace(&spec->network_of, written, service->name);
        replace(&spec->partner, written, service->name);
        for (size_t k = 0; k < spec->depends_on_n; k++)
            replace(&spec->depends_on[k].service, written, service->name);
        for (size_t k = 0; k < spec->lifecycle.early_sidecars_n; k++)
            replace(&spec->lifecycle.early_sidecars[k].service, written, service->name);
        for (size_t k = 0; k < spec->lifecycle.ready_with_n; k++)
            replace(&spec->lifecycle.ready_with[k], written, service->name);
    }
}

void compose_settle_names(struct reader *r)
{
    for (size_t i = 0; i < r->drafts_n && r->errs->n == 0; i++)
        if (!name_is_valid(r->drafts[i].service->name))
            rename_service(r, &r->drafts[i]);
}
