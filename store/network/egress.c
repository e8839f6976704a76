/* SPDX-License-Identifier: Apache-2.0 */
#include "store/network/egress.h"

#include "base/base.h"
#include "base/net/hostport.h"

static bool find_for_stack(struct store *store, const char *stack, struct egress_policy *ret)
{
    cleanup_free char *name = str_printf(EGRESS_FOR_STACK "%s", stack);
    return store_find(store, TABLE_EGRESS_POLICY, name, ret) == 0;
}

static bool find_policy(struct store *store, const char *stack, bool by_deployer,
                        struct egress_policy *ret)
{
    cleanup_of(git_stack) struct git_stack git = {0};
    cleanup_of(stack) struct stack row = {0};
    if (store_count(store, TABLE_EGRESS_POLICY) == 0)
        return false;
    if (find_for_stack(store, stack, ret) ||
        (store_find(store, TABLE_GIT_STACK, stack, &git) == 0 &&
         find_for_stack(store, str_or_empty(git.source), ret)))
        return true;
    return (by_deployer || (store_find(store, TABLE_STACK, stack, &row) == 0 && row.by_deployer)) &&
           store_find(store, TABLE_EGRESS_POLICY, EGRESS_FOR_DEPLOYERS, ret) == 0;
}

void egress_rules_init(struct egress_rules *rules, struct store *store, const char *stack,
                       const struct spec *spec, bool by_deployer)
{
    cleanup_of(egress_policy) struct egress_policy policy = {0};
    struct err ignored; /* an invalid rule allows nothing */
    *rules = (struct egress_rules){0};
    if (spec)
        egress_rule_parse(spec->egress, spec->egress_n, &rules->own, &ignored);
    if (!find_policy(store, str_or_empty(stack), by_deployer, &policy))
        return;
    egress_rule_parse(policy.allow, policy.allow_n, &rules->admin, &ignored);
    rules->policy = steal(&policy.name);
}

void egress_rules_init_task(struct egress_rules *rules, struct store *store,
                            const struct task *task, const struct spec *spec)
{
    cleanup_of(service) struct service service = {0};
    if (store_get(store, TABLE_SERVICE, task->service_id, &service) == 0) {
        egress_rules_init(rules, store, service.stack, &service.spec, false);
        return;
    }
    *rules = (struct egress_rules){0};
    if (spec->egress_n > 0 || store_count(store, TABLE_EGRESS_POLICY) > 0)
        rules->own = (struct egress_rule){.restricts = true, .text = str_copy(EGRESS_NONE)};
}

void egress_rules_release(struct egress_rules *rules)
{
    egress_rule_release(&rules->admin);
    egress_rule_release(&rules->own);
    free(steal(&rules->policy));
}

bool egress_rules_restrict(const struct egress_rules *rules)
{
    return rules->admin.restricts || rules->own.restricts;
}

char *egress_policy_title(const char *name)
{
    char *title = str_copy(str_or_empty(name));
    char *colon = strchr(title, ':');
    if (colon)
        *colon = ' ';
    return title;
}

struct network_prefix *egress_node_ranges(struct store *store, size_t *ret_n)
{
    cleanup_of(issuer) struct issuer issuer = {0};
    struct in6_addr address;
    struct node *nodes;
    size_t nodes_n, n = 0;
    store_list(store, TABLE_NODE, BY_NONE, 0, &nodes, &nodes_n);
    store_get(store, TABLE_ISSUER, 1, &issuer);
    struct network_prefix *ranges = mem_alloc(3 * nodes_n + issuer.addresses_n, sizeof(*ranges));
    for (size_t i = 0; i < nodes_n; i++) {
        if (hostport_parse(str_or_empty(nodes[i].address), &address, NULL))
            ranges[n++] = netprefix_of(&address);
        if (hostport_parse(str_or_empty(nodes[i].address6), &address, NULL))
            ranges[n++] = netprefix_of(&address);
        n += netprefix_parse(str_or_empty(nodes[i].lan), &ranges[n]);
    }
    for (size_t i = 0; i < issuer.addresses_n; i++)
        if (netip_parse(str_or_empty(issuer.addresses[i]), &address))
            ranges[n++] = netprefix_of(&address);
    record_free_list(&node_type, nodes, nodes_n);
    *ret_n = n;
    return ranges;
}

/* --- what cannot be enforced ------------------------------------------------------------------ */

static bool is_on_lan(struct store *store, const char *stack, const struct spec *spec)
{
    for (size_t i = 0; i < spec->networks_n; i++) {
        cleanup_free char *name = attachment_network(stack, &spec->networks[i]);
        cleanup_of(network) struct network network = {0};
        if (store_find(store, TABLE_NETWORK, name, &network) == 0 && network.lan.on)
            return true;
    }
    return false;
}

/* What takes the packets of @spec past the node's filter, or NULL. */
static const char *find_bypass(struct store *store, const char *stack, const struct spec *spec)
{
    if (spec->options.network_host)
        return "the host's network";
    if (!str_equal(spec_network_stack(spec, stack), stack))
        return "the network of another stack's container";
    return is_on_lan(store, stack, spec) ? "a macvlan network" : NULL;
}

int egress_check_spec(struct store *store, const char *stack, const struct spec *spec,
                      const char *object, struct err *err)
{
    cleanup_egress_rules struct egress_rules rules = {0};
    if (egress_rule_check(spec->egress, spec->egress_n, err) < 0)
        return err_wrap(err, "%s", object);
    egress_rules_init(&rules, store, stack, spec, false);
    if (rules.own.restricts && *str_or_empty(spec->network_of))
        return err_set(err, ERR_INVALID,
                       "%.100s cannot have its own egress rule, because it shares the network of "
                       "%.63s: set the rule there",
                       object, spec->network_of);
    const char *bypass = egress_rules_restrict(&rules) ? find_bypass(store, stack, spec) : NULL;
    if (!bypass)
        return 0;
    if (!rules.admin.restricts)
        return err_set(err, ERR_INVALID,
                       "%.100s uses %s, which bypasses egress rules: use a bridge network, or give "
                       "it 'egress: any'",
                       object, bypass);
    cleanup_free char *title = egress_policy_title(rules.policy);
    return err_set(err, ERR_INVALID,
                   "%.80s uses %s, which bypasses the egress rule for %.50s: use a bridge network",
                   object, bypass, title);
}

int egress_check_services(struct store *store, const struct service *services, size_t n,
                          struct err *err)
{
    const bool has_policies = store_count(store, TABLE_EGRESS_POLICY) > 0;
    for (size_t i = 0; i < n; i++) {
        const struct service *s = &services[i];
        if (s->removed || (!has_policies && s->spec.egress_n == 0))
            continue;
        cleanup_free char *object = str_printf("service %s.%s", s->stack, s->name);
        if (egress_check_spec(store, s->stack, &s->spec, object, err) < 0)
            return err->code;
    }
    return 0;
}
