/* SPDX-License-Identifier: Apache-2.0 */
#include "node/security/auth/name_rights.h"

#include "base/base.h"
#include "base/reason.h"
#include "node/security/auth/rights.h"
#include "store/change.h"
#include "store/git/git_stack.h"
#include "store/level.h"
#include "store/network/cluster_network.h"
#include "store/storage/volume_users.h"
#include "store/store.h"

#include <strings.h>

/* --- things that have an owner ---------------------------------------------------------------- */

static bool is_named_for(const struct caller *caller, const char *name)
{
    for (size_t i = 0; i < caller->token.stacks_n; i++)
        if (name_is_of_stack(name, caller->token.stacks[i]))
            return true;
    return false;
}

static bool is_mounted_by(struct store *store, const char *volume, const char *stack)
{
    struct service *users;
    size_t n;
    bool found = false;
    volume_users_list(store, volume, &users, &n);
    for (size_t i = 0; i < n; i++)
        for (size_t k = 0; k < users[i].spec.mounts_n && str_equal(users[i].stack, stack); k++)
            found |= users[i].spec.mounts[k].kind == MOUNT_VOLUME &&
                     str_equal(users[i].spec.mounts[k].source, volume);
    record_free_list(&service_type, users, n);
    return found;
}

/* A preview runs the images that CI has built for its source. */
static int check_kept(struct store *store, const char *stack, enum owned_kind kind,
                      const char *name, const struct owner *owner, struct err *err)
{
    cleanup_free char *source = git_preview_source(store, stack);
    if (owner->kind == OWNER_NONE || (kind == OWNED_IMAGE && str_equal(source, owner->stack)))
        return 0;
    return err_set_reason(err, ERR_DENIED, REASON_NOT_OWNER, name,
                          "%s %.110s belongs to another stack; choose another, or %s",
                          owned_kind_names[kind], name, rights_grant_advice(store, stack));
}

int name_rights_check(struct store *store, const struct caller *caller, const char *stack,
                      enum owned_kind kind, const char *name, struct err *err)
{
    const char *word = owned_kind_names[kind];
    if (!caller_is_limited(caller))
        return 0;
    const struct owner owner = owner_of(store, kind, name);
    if (owner.kind == OWNER_STACK &&
        (str_equal(owner.stack, stack) || caller_holds(caller, owner.stack)))
        return 0;
    if (kind >= OWNED_HOST)
        return check_kept(store, stack, kind, name, &owner, err);
    if (owner.kind == OWNER_NONE && !is_named_for(caller, name))
        return err_set_reason(err, ERR_DENIED, REASON_NOT_OWNER, name,
                              "you cannot create %s %.80s, a name that another stack may "
                              "need; begin it with '%.63s_'",
                              word, name, stack);
    if (owner.kind == OWNER_NONE)
        return 0;
    /* What an admin has created for a stack has its name too. Older levels record no owners. */
    const bool may_be_own = owner.kind != OWNER_STACK && name_is_of_stack(name, stack);
    if (may_be_own && (name_is_unambiguous(name) || store_level(store) < OWNER_LEVEL ||
                       (kind == OWNED_VOLUME && is_mounted_by(store, name, stack))))
        return 0;
    return err_set_reason(
        err, ERR_DENIED, REASON_NOT_OWNER, name,
        may_be_own ? "cannot tell which stack owns %s %.100s; have an admin deploy this once"
                   : "%s %.100s does not belong to a stack that you can "
                     "access",
        word, name);
}

/* --- names of services ------------------------------------------------------------------------ */

static const struct attachment *find_attachment(const char *stack, const struct spec *spec,
                                                const char *network)
{
    for (size_t i = 0; i < spec->networks_n; i++) {
        cleanup_free char *name = attachment_network(stack, &spec->networks[i]);
        if (str_equal(name, network))
            return &spec->networks[i];
    }
    return NULL;
}

/* True if @service is known as @name in @network. */
static bool answers_to(const struct service *service, const char *network, const char *name)
{
    const struct attachment *in = find_attachment(service->stack, &service->spec, network);
    bool found = in && strcasecmp(service->name, name) == 0;
    for (size_t i = 0; in && i < in->aliases_n; i++)
        found |= strcasecmp(str_or_empty(in->aliases[i]), name) == 0;
    for (size_t i = 0; in && i < service->spec.names_n; i++)
        found |= strcasecmp(str_or_empty(service->spec.names[i].name), name) == 0;
    return found;
}

/* The names that one service asks for. */
struct naming {
    struct store *store;
    const struct caller *caller;
    const char *stack, *service;
    struct service deployed;
    struct err err;      /* of the first kept name that it may not have */
    struct service *all; /* read at the first name that is new */
    size_t all_n;
};

/* Another stack's service that has the container name @name, or with a @network that DNS name. */
static bool is_taken(struct naming *n, const char *network, const char *name)
{
    if (!n->all)
        store_list(n->store, TABLE_SERVICE, BY_NONE, 0, &n->all, &n->all_n);
    for (const struct service *s = n->all; s && s < n->all + n->all_n; s++) {
        const char *container =
            spec_is_standalone(&s->spec) ? s->spec.solo.name : s->spec.container_name;
        if (!s->removed && !caller_sees(n->caller, s->stack) &&
            (network ? answers_to(s, network, name) : str_equal(container, name)))
            return true;
    }
    return false;
}

static int check_dns_name(struct naming *n, const char *network, const char *name, struct err *err)
{
    cleanup_of(node) struct node node = {0};
    /* Many stacks have a service called "web". Resolvers prefer their own, and then an admin's. */
    if (str_equal(name, n->service) || (n->deployed.id && answers_to(&n->deployed, network, name)))
        return 0;
    const char *problem = strchr(name, '.')                                    ? "has a dot"
                          : store_find(n->store, TABLE_NODE, name, &node) == 0 ? "is a node's"
                          : is_taken(n, network, name)                         ? "is in use"
                                                                               : NULL;
    if (!problem)
        return 0;
    return err_set_reason(err, ERR_DENIED, REASON_NOT_OWNER, name,
                          "service %.30s cannot use the DNS name %.50s (it %s) in shared network "
                          "%.40s; choose another, or %s",
                          n->service, name, problem, network,
                          rights_grant_advice(n->store, n->stack));
}

static int check_network(struct naming *n, const char *stack, const struct spec *spec,
                         const struct attachment *in, struct err *err)
{
    cleanup_free char *network = attachment_network(stack, in);
    const struct owner owner = owner_of(n->store, OWNED_NETWORK, network);
    int rv = 0;
    if (owner.kind == OWNER_NONE || str_equal(network, CLUSTER_NETWORK) ||
        name_rights_check(n->store, n->caller, stack, OWNED_NETWORK, network, NULL) == 0)
        return 0;
    if (str_equal(network, SOLO_NETWORK) && !find_attachment(stack, &n->deployed.spec, network))
        return err_set_reason(err, ERR_DENIED, REASON_NOT_OWNER, network,
                              "service %.63s cannot join network %s, which is shared by all "
                              "standalone containers; %s",
                              n->service, network, rights_grant_advice(n->store, stack));
    for (size_t i = 0; i < in->aliases_n && rv == 0; i++)
        rv = check_dns_name(n, network, str_or_empty(in->aliases[i]), err);
    for (size_t i = 0; i < spec->names_n && rv == 0; i++)
        rv = check_dns_name(n, network, str_or_empty(spec->names[i].name), err);
    return rv;
}

/* A domain that an admin has given to the token overrules the past. */
static void check_name(void *arg, enum owned_kind kind, const char *name)
{
    struct naming *n = arg;
    struct err why;
    if (n->err.code == 0 &&
        name_rights_check(n->store, n->caller, n->stack, kind, name, &why) < 0 &&
        (n->deployed.removed || !spec_has_name(&n->deployed.spec, kind, name)) &&
        !(kind == OWNED_HOST && n->caller->token.domains_n > 0))
        n->err = why;
}

int name_rights_check_service(struct store *store, const struct caller *caller, const char *stack,
                              const char *service, const struct spec *spec, struct err *err)
{
    struct naming n = {.store = store, .caller = caller, .stack = stack, .service = service};
    const char *container = str_or_empty(spec->container_name);
    int rv = 0;
    if (!caller_is_limited(caller))
        return 0;
    store_find_service(store, stack, service, &n.deployed);
    spec_each_name(spec, check_name, &n);
    if (n.err.code != 0)
        rv = err_set_from(err, &n.err, n.err.code, "service %.63s: %s", service, n.err.msg);
    else if (*container && !str_equal(container, n.deployed.spec.container_name) &&
             is_taken(&n, NULL, container))
        rv = err_set_reason(err, ERR_DENIED, REASON_NOT_OWNER, container,
                            "service %.63s: another stack has the container_name %.63s; choose "
                            "another, or leave it out",
                            service, container);
    for (size_t i = 0; i < spec->networks_n && rv == 0; i++)
        rv = check_network(&n, stack, spec, &spec->networks[i], err);
    record_release(&service_type, &n.deployed);
    record_free_list(&service_type, n.all, n.all_n);
    return rv;
}

/* --- another stack's volume ------------------------------------------------------------------- */

/* True if a deployer's token reaches the stack @owner, but not @stack. */
static bool has_tenant(struct store *store, const char *owner, const char *stack)
{
    struct token *tokens;
    size_t n;
    bool found = false;
    store_list(store, TABLE_TOKEN, BY_NONE, 0, &tokens, &n);
    for (size_t i = 0; i < n; i++)
        found |= tokens[i].role == TOKEN_DEPLOYER && token_lists(&tokens[i], owner) &&
                 !token_lists(&tokens[i], stack);
    record_free_list(&token_type, tokens, n);
    return found;
}

int name_rights_check_volumes(struct store *store, const struct change_stack_deploy *change,
                              struct err *err)
{
    const char *stack = str_or_empty(change->name);
    for (size_t i = 0; i < change->volumes_n + change->own_volumes_n; i++) {
        const char *name =
            str_or_empty(i < change->volumes_n ? change->volumes[i]
                                               : change->own_volumes[i - change->volumes_n].name);
        const struct owner owner = owner_of(store, OWNED_VOLUME, name);
        if (owner.kind == OWNER_STACK && !str_equal(owner.stack, stack) &&
            has_tenant(store, owner.stack, stack) && !is_mounted_by(store, name, stack))
            return err_set_reason(err, ERR_EXISTS, REASON_NOT_OWNER, name,
                                  "cannot use volume %.60s: it belongs to stack %.40s, whose token "
                                  "could read the data; rename the volume, or declare it external",
                                  name, owner.stack);
    }
    return 0;
}
