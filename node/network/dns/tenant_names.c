/* SPDX-License-Identifier: Apache-2.0 */
#include "node/network/dns/tenant_names.h"

#include "base/base.h"
#include "node/network/dns/names_index.h"
#include "store/network/dns_claim.h"
#include "store/owner.h"

#include <strings.h>

/* Added to the rank of a claim that could have a row. An old service may have got the name late. */
#define AFTER_RECORDED (INT64_MAX / 2)

/* --- the index -------------------------------------------------------------------------------- */

static void add_name_claim(struct tenant_names *tenants, const char *text, const char *stack,
                           int64_t rank)
{
    LIST_ADD(tenants->claims) = (struct name_claim){str_copy(text), str_copy(stack), rank};
}

static void add_recorded_claim(void *arg, const void *row)
{
    const struct kept_name *kept = row;
    if (kept->kind == OWNED_DNS_NAME)
        add_name_claim(arg, kept->name, kept->stack, kept->id);
}

void tenant_names_read(struct names *names)
{
    struct tenant_names *tenants = &names->tenants;
    struct stack *stacks;
    size_t n;
    store_list(names->store, TABLE_STACK, BY_NONE, 0, &stacks, &n);
    for (size_t i = 0; i < n; i++)
        if (stack_is_of_tenant(names->store, &stacks[i]))
            LIST_ADD(tenants->stacks) = stacks[i].id;
    record_free_list(&stack_type, stacks, n);
    if (tenants->stacks_n == 0)
        return;
    store_list(names->store, TABLE_TOKEN, BY_NONE, 0, &tenants->tokens, &tenants->tokens_n);
    store_each(names->store, TABLE_KEPT_NAME, add_recorded_claim, tenants);
}

struct claimant {
    struct tenant_names *tenants;
    const struct service *service;
};

static void add_service_claim(void *arg, const char *claim, bool is_recorded)
{
    const struct claimant *c = arg;
    add_name_claim(c->tenants, claim, c->service->stack,
                   c->service->id + (is_recorded ? AFTER_RECORDED : 0));
}

bool tenant_names_add(struct names *names, const struct service *row)
{
    for (size_t i = 0; i < names->tenants.stacks_n; i++)
        if (names->tenants.stacks[i] == row->stack_id) {
            dns_claims_of_service(names->store, row, add_service_claim,
                                  &(struct claimant){&names->tenants, row});
            return true;
        }
    return false;
}

static int compare_name_claims(const void *a, const void *b)
{
    const struct name_claim *x = a, *y = b;
    return strcmp(x->text, y->text) ?: (x->rank > y->rank) - (x->rank < y->rank);
}

void tenant_names_finish(struct names *names)
{
    struct tenant_names *tenants = &names->tenants;
    /* Hostnames from templates. */
    for (const struct named_task *t = names->tasks; t && t < names->tasks + names->tasks_n; t++)
        for (size_t i = 0;
             t->hostname && names->services[t->service].of_tenant && i < t->addresses_n; i++) {
            cleanup_free char *claim =
                dns_claim_new(t->hostname, names_network(names, t->addresses[i].network_id));
            add_name_claim(tenants, claim, t->stack, t->service_id + AFTER_RECORDED);
        }
    if (tenants->claims_n > 0)
        qsort(tenants->claims, tenants->claims_n, sizeof(*tenants->claims), compare_name_claims);
}

void tenant_names_release(struct tenant_names *tenants)
{
    for (size_t i = 0; i < tenants->claims_n; i++) {
        free(tenants->claims[i].text);
        free(tenants->claims[i].stack);
    }
    free(tenants->claims);
    free(tenants->stacks);
    record_free_list(&token_type, tenants->tokens, tenants->tokens_n);
}

/* --- lookups ---------------------------------------------------------------------------------- */

static bool asks_in(const struct names *names, const struct named_task *asker, const char *network)
{
    for (size_t i = 0; asker && i < asker->addresses_n; i++)
        if (strcasecmp(names_network(names, asker->addresses[i].network_id), network) == 0)
            return true;
    return !asker;
}

/* Return the stack that owns the name @plain for @asker, or NULL. */
static const char *find_name_owner(const struct names *names, const struct named_task *asker,
                                   const char *plain)
{
    const struct tenant_names *tenants = &names->tenants;
    const struct name_claim *best = NULL;
    cleanup_free char *start = dns_claim_new(plain, "");
    size_t low = 0, high = tenants->claims_n;
    while (low < high) {
        const size_t middle = low + (high - low) / 2;
        if (strcmp(tenants->claims[middle].text, start) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    for (; low < tenants->claims_n && str_starts(tenants->claims[low].text, start); low++) {
        const struct name_claim *claim = &tenants->claims[low];
        if ((!best || claim->rank < best->rank) &&
            asks_in(names, asker, claim->text + strlen(start)))
            best = claim;
    }
    return best ? best->stack : NULL;
}

/* One tenant's stacks may share a name, as a blue and a green one do. */
static bool have_same_tenant(const struct tenant_names *tenants, const char *a, const char *b)
{
    for (size_t i = 0; i < tenants->tokens_n; i++)
        if (tenants->tokens[i].role == TOKEN_DEPLOYER && token_lists(&tenants->tokens[i], a) &&
            token_lists(&tenants->tokens[i], b))
            return true;
    return false;
}

bool tenant_names_admit(const struct names *names, const struct named_task *asker,
                        const struct named_service *s, const char *plain)
{
    const bool is_trusted = !s->of_tenant || (asker && str_equal(asker->stack, s->stack));
    if (is_trusted || names->round == ROUND_TRUSTED)
        return is_trusted && names->round == ROUND_TRUSTED;
    if ((names->round == ROUND_PLAIN) != (plain != NULL) ||
        (asker && !names_share_network(names, asker, s)))
        return false;
    const char *owner = plain ? find_name_owner(names, asker, plain) : s->stack;
    return owner &&
           (str_equal(owner, s->stack) || have_same_tenant(&names->tenants, owner, s->stack));
}
