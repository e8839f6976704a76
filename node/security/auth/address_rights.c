/* SPDX-License-Identifier: Apache-2.0 */
#include "node/security/auth/address_rights.h"

#include "base/base.h"
#include "base/net/netip.h"
#include "base/reason.h"
#include "node/security/auth/rights.h"
#include "store/change.h"
#include "store/git/git_stack.h"
#include "store/network/forward_auth.h"
#include "store/network/route.h"
#include "store/network/ui_site.h"
#include "store/owner.h"
#include "store/store.h"

#include <sys/param.h>

enum {
    OWN_ADDRESSES_MAX = 2 << 16, /* of IPv4, in the subnets that a tenant's stack has chosen */
    OWN_PREFIX6_MIN = 48,
};

char *address_rights_network_name(const char *stack, const struct deploy_network *network)
{
    const char *name = str_or_empty(network->name);
    return network->full ? str_copy(name) : str_printf("%s_%s", str_or_empty(stack), name);
}

bool address_rights_is_new_subnet(struct store *store, const char *network, const char *subnet,
                                  struct network_prefix *ret)
{
    cleanup_of(network) struct network row = {0};
    if (!netprefix_parse(str_or_empty(subnet), ret) || !netprefix_valid(ret))
        return false;
    return store_find(store, TABLE_NETWORK, str_or_empty(network), &row) < 0 ||
           (!str_equal(row.prefix, subnet) && !str_equal(row.prefix6, subnet));
}

static bool is_private(const struct network_prefix *range)
{
    static const char *const blocks[] = {"10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16",
                                         "fc00::/7"};
    for (size_t i = 0; i < ARRAY_SIZE(blocks); i++) {
        struct network_prefix block;
        check(netprefix_parse(blocks[i], &block));
        if (range->length >= block.length && netprefix_contains(&block, &range->address))
            return true;
    }
    return false;
}

int address_rights_check_subnet(struct store *store, const char *network, const char *subnet,
                                struct err *err)
{
    struct network_prefix range;
    if (!address_rights_is_new_subnet(store, network, subnet, &range) || is_private(&range))
        return 0;
    return err_set(err, ERR_DENIED,
                   "network %.50s: subnet %.43s is not a private range, so it can take over "
                   "traffic to real hosts: using it requires the admin role",
                   str_or_empty(network), subnet);
}

static int64_t count_addresses4(const char *subnet)
{
    struct network_prefix range;
    if (!netprefix_parse(str_or_empty(subnet), &range) || !netprefix_valid(&range) ||
        !netip_is4(&range.address))
        return 0;
    return INT64_C(1) << (128 - range.length);
}

/* The addresses of the networks of the stack that @change does not give a subnet. */
static int64_t count_other_addresses(struct store *store, const struct change_stack_deploy *change)
{
    struct network *rows;
    size_t n;
    int64_t sum = 0;
    store_list(store, TABLE_NETWORK, BY_NONE, 0, &rows, &n);
    for (size_t i = 0; i < n; i++) {
        bool counts = rows[i].own_range &&
                      str_equal(owner_of(store, OWNED_NETWORK, rows[i].name).stack, change->name);
        for (size_t k = 0; k < change->own_networks_n && counts; k++) {
            cleanup_free char *name =
                address_rights_network_name(change->name, &change->own_networks[k]);
            counts =
                !str_equal(name, rows[i].name) || !*str_or_empty(change->own_networks[k].prefix);
        }
        sum += counts ? count_addresses4(rows[i].prefix) : 0;
    }
    record_free_list(&network_type, rows, n);
    return sum;
}

int address_rights_check_sizes(struct store *store, const struct caller *caller,
                               const struct change_stack_deploy *change, struct err *err)
{
    const struct deploy_network *added = NULL;
    int64_t sum = 0;
    for (size_t i = 0; i < change->own_networks_n && caller_is_limited(caller); i++) {
        const struct deploy_network *network = &change->own_networks[i];
        cleanup_free char *name = address_rights_network_name(change->name, network);
        struct network_prefix range;
        if (address_rights_is_new_subnet(store, name, network->prefix6, &range) &&
            range.length < OWN_PREFIX6_MIN)
            return err_set(
                err, ERR_DENIED,
                "network %.50s: subnet %.43s is too large for a limited deployer (limit /%d); "
                "choose a smaller one, or leave it out",
                name, network->prefix6, OWN_PREFIX6_MIN);
        if (address_rights_is_new_subnet(store, name, network->prefix, &range))
            added = network;
        sum += count_addresses4(network->prefix);
    }
    if (!added || sum + count_other_addresses(store, change) <= OWN_ADDRESSES_MAX)
        return 0;
    return err_set(
        err, ERR_DENIED,
        "network %.50s: subnet %.43s is too large for a limited deployer: a stack's subnets may "
        "add up to two /16; choose a smaller one, or leave it out",
        str_or_empty(added->name), added->prefix);
}

/* A wildcard covers one label. */
static bool covers(const char *wildcard, const char *host)
{
    return str_starts(wildcard, "*.") && *host != '*' && str_equal(wildcard + 1, strchr(host, '.'));
}

/* The length of the longest domain of @token that has @host, or 0. */
static size_t match_domains(const struct token *token, const char *host)
{
    size_t best = 0;
    for (size_t i = 0; i < token->domains_n; i++) {
        const size_t len = strlen(token->domains[i]);
        if (str_ends(host, token->domains[i]) && len > best &&
            (strlen(host) == len || host[strlen(host) - len - 1] == '.'))
            best = len;
    }
    return best;
}

/* How closely the tokens for a stack, and the other tokens, have been given a host name. */
struct domain_match {
    const char *stack, *host;
    size_t own, others;
};

static void match_token(void *arg, const void *row)
{
    struct domain_match *m = arg;
    const struct token *token = row;
    size_t *best = token_lists(token, m->stack) ? &m->own : &m->others;
    *best = MAX(*best, match_domains(token, m->host));
}

int address_rights_check_domain(struct store *store, const struct token *token, const char *stack,
                                const char *host, struct err *err)
{
    cleanup_free char *source = git_preview_source(store, stack);
    cleanup_buf struct buf domains = BUF_INIT;
    struct domain_match m = {source ?: stack, host, match_domains(token, host), 0};
    for (size_t i = 0; i < token->domains_n && m.own == 0; i++)
        buf_printf(&domains, "%s%s", i ? ", " : "", token->domains[i]);
    if (domains.len > 0)
        return err_set_reason(err, ERR_DENIED, REASON_NOT_OWNER, host,
                              "%.100s is outside the domains that this %s may use: %.100s", host,
                              token_noun(token), domains.data);
    store_each(store, TABLE_TOKEN, match_token, &m);
    if (m.others <= m.own)
        return 0;
    return err_set_reason(err, ERR_DENIED, REASON_NOT_OWNER, host,
                          "%.100s is in a domain that is reserved for somebody else", host);
}

/* A name takes precedence over a wildcard, and a token with domains has been given the name. */
static int check_host(struct store *store, const struct caller *caller, const char *stack,
                      const char *host, const struct service *services, size_t n, struct err *err)
{
    bool overlaps = false;
    for (size_t i = 0; i < n; i++)
        for (size_t k = 0; k < services[i].spec.routes_n; k++) {
            const char *other = str_or_empty(services[i].spec.routes[k].host);
            if (str_equal(services[i].stack, stack) && str_equal(other, host))
                return 0;
            overlaps |=
                !caller_sees(caller, services[i].stack) &&
                ((covers(other, host) && caller->token.domains_n == 0) || covers(host, other));
        }
    if (!overlaps)
        return address_rights_check_domain(store, &caller->token, stack, host, err);
    return err_set(
        err, ERR_DENIED,
        "%.100s overlaps a host name of another stack: deploying it requires access to both stacks",
        host);
}

/* Browsers still have what they stored for the web UI. A stack keeps a name that it already has. */
static int check_former_ui(struct store *store, const char *stack, const char *host,
                           const struct service *services, size_t n, struct err *err)
{
    if (!ui_site_was_at(store, host))
        return 0;
    for (size_t i = 0; i < n; i++)
        for (size_t k = 0; k < services[i].spec.routes_n; k++)
            if (str_equal(services[i].stack, stack) &&
                str_equal(services[i].spec.routes[k].host, host))
                return 0;
    return err_set_reason(
        err, ERR_DENIED, REASON_NOT_OWNER, host,
        "%.100s %s a former address of the web UI: deploying it requires the admin role", host,
        *host == '*' ? "covers" : "is");
}

static bool asks_the_same(const struct forward_auth *a, const struct forward_auth *b)
{
    return str_equal(a->service, b->service) && a->port == b->port &&
           str_equal(str_or_empty(a->path), str_or_empty(b->path)) &&
           str_equal(str_or_empty(a->callback), str_or_empty(b->callback));
}

/* The ingress reaches every task, and shows the answer of an auth service to the client. A preview
 * has what was granted to its source. */
static int check_forward_auth(struct store *store, const struct caller *caller, const char *stack,
                              const struct route_spec *route, const struct service *services,
                              size_t n, struct err *err)
{
    const struct forward_auth *auth = &route->rules.forward_auth;
    if (!forward_auth_is_on(route) || !strchr(auth->service, '.'))
        return 0;
    cleanup_free char *owner = str_printf("%.*s", (int)strcspn(auth->service, "."), auth->service);
    cleanup_free char *source = git_preview_source(store, stack);
    cleanup_free char *of_ui = ui_site_auth_service(store);
    /* The site would get its visitors' session cookies, which also open the web UI. */
    if (of_ui && str_starts(of_ui, owner) && of_ui[strlen(owner)] == '.')
        return err_set(
            err, ERR_DENIED,
            "forward-auth: %.100s handles logins to the web UI, so using it requires the "
            "admin role",
            auth->service);
    if (caller_holds(caller, owner))
        return 0;
    for (size_t i = 0; i < n; i++)
        for (size_t k = 0; k < services[i].spec.routes_n; k++)
            if ((str_equal(services[i].stack, stack) || str_equal(services[i].stack, source)) &&
                asks_the_same(auth, &services[i].spec.routes[k].rules.forward_auth))
                return 0;
    return err_set(err, ERR_DENIED, "forward-auth: %.100s belongs to another stack: %s",
                   auth->service,
                   source ? "a preview can use it only as production does"
                          : "have it deployed once by somebody who can access both stacks");
}

int address_rights_check_hosts(struct store *store, const struct caller *caller, const char *stack,
                               const struct spec *spec, struct err *err)
{
    struct service *services;
    size_t n;
    int rv = 0;
    if (spec->routes_n == 0)
        return 0;
    store_routed(store, &services, &n);
    for (size_t i = 0; i < spec->routes_n && rv == 0 && caller_is_limited(caller); i++)
        rv = check_host(store, caller, stack, str_or_empty(spec->routes[i].host), services, n, err);
    for (size_t i = 0; i < spec->routes_n && rv == 0; i++)
        rv = check_former_ui(store, stack, str_or_empty(spec->routes[i].host), services, n, err)
                 ?: check_forward_auth(store, caller, stack, &spec->routes[i], services, n, err);
    record_free_list(&service_type, services, n);
    return rv;
}
