/* SPDX-License-Identifier: Apache-2.0 */
#include "store/apply/network/dns_claims.h"

#include "base/base.h"
#include "store/apply/kept_names.h"
#include "store/level.h"
#include "store/network/dns_claim.h"
#include "store/owner.h"

enum {
    CLAIMS_OF_STACK_MAX = 1024, /* its further names come after all that are recorded */
};

/* The recorded claims that some services would make. */
struct claims {
    char **items;
    size_t items_n;
};

static void add_claim(void *arg, const char *claim, bool is_recorded)
{
    struct claims *claims = arg;
    if (is_recorded && claims->items_n < CLAIMS_OF_STACK_MAX)
        LIST_ADD(claims->items) = str_copy(claim);
}

static struct claims claims_of(struct store *store, const struct service *services, size_t n)
{
    struct claims claims = {0};
    for (size_t i = 0; i < n; i++)
        if (!spec_is_standalone(&services[i].spec))
            dns_claims_of_service(store, &services[i], add_claim, &claims);
    return claims;
}

static void claims_release(struct claims *claims)
{
    while (claims->items_n > 0)
        free(claims->items[--claims->items_n]);
    free(claims->items);
}
#define cleanup_claims __attribute__((cleanup(claims_release)))

static bool claims_have(const struct claims *claims, const char *claim)
{
    for (size_t i = 0; i < claims->items_n; i++)
        if (str_equal(claims->items[i], claim))
            return true;
    return false;
}

void dns_claims_take(struct apply *apply, const struct service *service)
{
    if (store_level(apply->store) < DNS_CLAIM_LEVEL)
        return;
    cleanup_claims struct claims claims = claims_of(apply->store, service, 1);
    for (size_t i = 0; i < claims.items_n; i++)
        kept_names_add(apply, service->stack, OWNED_DNS_NAME, claims.items[i]);
}

/* Others have been finding the oldest service with the name, so no newcomer may get ahead of it. */
static void hand_on(struct apply *apply, const struct kept_name *row)
{
    const char *network = strstr(row->name, DNS_CLAIM_SEPARATOR) + strlen(DNS_CLAIM_SEPARATOR);
    struct service *services;
    size_t n;
    apply_delete(apply, TABLE_KEPT_NAME, row->id);
    rows_mentioning(apply->store, TABLE_SERVICE, MENTION_NETWORK, network, &services, &n);
    for (size_t i = 0; i < n; i++) {
        if (services[i].removed || str_equal(services[i].stack, row->stack))
            continue;
        cleanup_claims struct claims claims = claims_of(apply->store, &services[i], 1);
        if (claims_have(&claims, row->name)) {
            kept_names_add(apply, services[i].stack, OWNED_DNS_NAME, row->name);
            break;
        }
    }
    record_free_list(&service_type, services, n);
}

/* A tenant's claim yields to any other stack, which would otherwise lose its traffic to the tenant
 * whenever it is removed and deployed again. */
static void take_over_claim(struct apply *apply, const struct stack *stack, const char *claim)
{
    cleanup_of(kept_name) struct kept_name row = {0};
    cleanup_of(stack) struct stack holder = {0};
    cleanup_free char *title = kept_name_title(OWNED_DNS_NAME, claim);
    if (store_find(apply->store, TABLE_KEPT_NAME, title, &row) < 0 ||
        str_equal(row.stack, stack->name))
        return;
    if (store_find(apply->store, TABLE_STACK, row.stack, &holder) < 0 ||
        (stack_is_of_tenant(apply->store, &holder) && !stack_is_of_tenant(apply->store, stack)))
        apply_delete(apply, TABLE_KEPT_NAME, row.id);
}

void dns_claims_on_deploy(struct apply *apply, const struct stack *stack,
                          const struct service *services, size_t n, bool by_tenant)
{
    struct kept_name *rows = NULL;
    size_t rows_n = 0;
    if (store_level(apply->store) < DNS_CLAIM_LEVEL)
        return;
    cleanup_claims struct claims claims = claims_of(apply->store, services, n);
    if (store_count(apply->store, TABLE_KEPT_NAME) > 0)
        rows_mentioning(apply->store, TABLE_KEPT_NAME, MENTION_STACK, stack->name, &rows, &rows_n);
    for (size_t i = 0; i < rows_n; i++)
        if (rows[i].kind == OWNED_DNS_NAME && str_equal(rows[i].stack, stack->name) &&
            !claims_have(&claims, rows[i].name))
            hand_on(apply, &rows[i]);
    record_free_list(&kept_name_type, rows, rows_n);
    for (size_t i = 0; i < claims.items_n; i++) {
        if (!by_tenant)
            take_over_claim(apply, stack, claims.items[i]);
        kept_names_add(apply, stack->name, OWNED_DNS_NAME, claims.items[i]);
    }
}

void dns_claims_migrate(struct apply *apply)
{
    struct stack *stacks;
    struct service *services;
    size_t n, services_n;
    store_list(apply->store, TABLE_STACK, BY_NONE, 0, &stacks, &n);
    for (size_t i = 0; i < n; i++)
        if (stack_is_of_tenant(apply->store, &stacks[i])) {
            stacks[i].by_tenant = true;
            apply_put(apply, TABLE_STACK, &stacks[i]);
        }
    store_list(apply->store, TABLE_SERVICE, BY_NONE, 0, &services, &services_n);
    for (int of_tenants = 0; of_tenants <= 1; of_tenants++)
        for (size_t i = 0; i < services_n; i++)
            for (size_t k = 0; k < n; k++)
                if (stacks[k].id == services[i].stack_id && stacks[k].by_tenant == of_tenants)
                    dns_claims_take(apply, &services[i]);
    record_free_list(&service_type, services, services_n);
    record_free_list(&stack_type, stacks, n);
}
