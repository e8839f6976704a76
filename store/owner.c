/* SPDX-License-Identifier: Apache-2.0 */
#include "store/owner.h"

#include "base/base.h"
#include "store/network/dns_claim.h"
#include "store/store.h"

bool name_is_of_stack(const char *name, const char *stack)
{
    return str_starts(name, stack) && name[strlen(stack)] == '_';
}

static struct owner owned_by(const char *stack)
{
    struct owner owner = {.kind = *str_or_empty(stack) ? OWNER_STACK : OWNER_CLUSTER};
    str_fill(owner.stack, sizeof(owner.stack), str_or_empty(stack));
    return owner;
}

/* Names of stacks may have underscores, but no dots. */
static struct owner guess_from(const char *name)
{
    const size_t len = strcspn(name, "_"), dot = strcspn(name, ".");
    if (len >= dot || len == 0 || memchr(name + len + 1, '_', dot - len - 1))
        return (struct owner){.kind = OWNER_UNCLEAR};
    cleanup_free char *stack = str_printf("%.*s", (int)len, name);
    return owned_by(stack);
}

bool name_is_unambiguous(const char *name)
{
    return guess_from(name).kind == OWNER_STACK;
}

static struct owner owner_of_row(struct store *store, int64_t stack_id, const char *former,
                                 const char *name)
{
    cleanup_of(stack) struct stack stack = {0};
    if (stack_id == 0 || store_get(store, TABLE_STACK, stack_id, &stack) == 0)
        return owned_by(stack.name);
    return *str_or_empty(former) ? owned_by(former) : guess_from(name);
}

struct owner owner_of_volume(struct store *store, const struct volume *volume)
{
    return owner_of_row(store, volume->stack_id, volume->former_stack, volume->name);
}

char *kept_name_title(enum owned_kind kind, const char *name)
{
    return str_printf("%s %s", owned_kind_names[kind], str_or_empty(name));
}

struct owner owner_of(struct store *store, enum owned_kind kind, const char *name)
{
    cleanup_of(volume) struct volume volume = {0};
    cleanup_of(network) struct network network = {0};
    cleanup_of(content) struct content content = {0};
    cleanup_of(kept_name) struct kept_name kept = {0};
    cleanup_free char *title = kept_name_title(kind, name);
    switch (kind) {
    case OWNED_VOLUME:
        if (store_find(store, TABLE_VOLUME, name, &volume) == 0)
            return owner_of_volume(store, &volume);
        break;
    case OWNED_NETWORK:
        if (store_find(store, TABLE_NETWORK, name, &network) == 0)
            return owner_of_row(store, network.stack_id, network.former_stack, name);
        break;
    case OWNED_CONFIG:
    case OWNED_SECRET:
        if (store_newest_content(store, kind == OWNED_SECRET ? CONTENT_SECRET : CONTENT_CONFIG,
                                 name, &content) == 0)
            return owned_by(content.stack);
        break;
    case OWNED_HOST:
    case OWNED_PORT:
    case OWNED_CONTAINER:
    case OWNED_ALIAS:
    case OWNED_IMAGE:
    case OWNED_DNS_NAME:
        if (store_find(store, TABLE_KEPT_NAME, title, &kept) == 0)
            return owned_by(kept.stack);
        break;
    }
    return (struct owner){.kind = OWNER_NONE};
}

bool volume_may_be_of_stack(struct store *store, const struct volume *volume, const char *stack)
{
    const struct owner owner = owner_of_volume(store, volume);
    return owner.kind == OWNER_UNCLEAR ? name_is_of_stack(volume->name, stack)
                                       : owner.kind == OWNER_STACK && str_equal(owner.stack, stack);
}

/* --- names in specs --------------------------------------------------------------------------- */

static void report_alias(const char *alias, const char *network, owned_name_cb cb, void *arg)
{
    cleanup_free char *name = dns_claim_new(alias, network);
    cb(arg, OWNED_ALIAS, name);
}

void spec_each_name(const struct spec *spec, owned_name_cb cb, void *arg)
{
    for (size_t i = 0; i < spec->routes_n; i++)
        cb(arg, OWNED_HOST, str_or_empty(spec->routes[i].host));
    if (*str_or_empty(spec->container_name))
        cb(arg, OWNED_CONTAINER, spec->container_name);
    for (size_t i = 0; i < spec->networks_n; i++) {
        const struct attachment *in = &spec->networks[i];
        for (size_t k = 0; in->full && k < in->aliases_n; k++)
            report_alias(in->aliases[k], in->network, cb, arg);
        for (size_t k = 0; in->full && k < spec->names_n; k++)
            report_alias(spec->names[k].name, in->network, cb, arg);
    }
    for (size_t i = 0; i < spec->ports_n; i++) {
        char port[32];
        snprintf(port, sizeof(port), "%" PRId64 "/%s", spec->ports[i].published,
                 protocol_names[spec->ports[i].protocol]);
        cb(arg, OWNED_PORT, port);
    }
}

struct name_search {
    enum owned_kind kind;
    const char *name;
    bool found;
};

static void match_name(void *arg, enum owned_kind kind, const char *name)
{
    struct name_search *search = arg;
    search->found |= kind == search->kind && str_equal(name, search->name);
}

bool spec_has_name(const struct spec *spec, enum owned_kind kind, const char *name)
{
    struct name_search search = {kind, name, false};
    spec_each_name(spec, match_name, &search);
    return search.found;
}

/* --- tenants ---------------------------------------------------------------------------------- */

bool token_lists(const struct token *token, const char *stack)
{
    for (size_t i = 0; i < token->stacks_n; i++)
        if (str_equal(token->stacks[i], stack))
            return true;
    return false;
}

static void match_tenant(void *arg, const void *row)
{
    struct name_search *search = arg;
    const struct token *token = row;
    search->found |= token->role == TOKEN_DEPLOYER && token_lists(token, search->name);
}

bool stack_has_tenant(struct store *store, const char *stack)
{
    struct name_search search = {.name = stack};
    store_each(store, TABLE_TOKEN, match_tenant, &search);
    return search.found;
}

bool stack_is_of_tenant(struct store *store, const struct stack *stack)
{
    return stack->by_tenant || (stack->by_deployer && stack_has_tenant(store, stack->name));
}
