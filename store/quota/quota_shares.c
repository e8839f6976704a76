/* SPDX-License-Identifier: Apache-2.0 */
#include "store/quota/quota_shares.h"

#include "base/base.h"
#include "store/db/internal.h"
#include "store/owner.h"

#include <sys/param.h>

enum {
    /* The cluster also limits the number of versions, and of volumes with two copies. */
    CONTENT_MIN_BYTES = 8 << 10,
    REPLICATED_COUNTS_AS = 4,
};

static const struct quota_amounts defaults = {.networks = 32,
                                              .volumes = 100,
                                              .secrets_bytes = 4 << 20,
                                              .ports = 200,
                                              .hosts = 40,
                                              .services = 200};

struct census {
    struct store *store;
    const char *stack;
    struct quota_amounts *sum;
};

static void add_volume(void *arg, const void *row)
{
    const struct census *c = arg;
    const struct volume *volume = row;
    if (str_equal(owner_of_volume(c->store, volume).stack, c->stack))
        c->sum->volumes += volume->copies > 1 ? REPLICATED_COUNTS_AS : 1;
}

static void add_contents(struct store *store, const char *stack, struct quota_amounts *sum)
{
    struct content *rows;
    size_t n;
    rows_mentioning(store, TABLE_CONTENT, MENTION_STACK, stack, &rows, &n);
    for (size_t i = 0; i < n; i++)
        if (str_equal(rows[i].stack, stack))
            sum->secrets_bytes += MAX(rows[i].size, CONTENT_MIN_BYTES);
    record_free_list(&content_type, rows, n);
}

static int by_text(const void *a, const void *b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

static void add_services(const struct service *services, size_t n, struct quota_amounts *sum)
{
    cleanup_free const char **hosts = NULL;
    size_t hosts_n = 0;
    for (const struct service *s = services; s && s < services + n; s++) {
        if (s->removed)
            continue;
        sum->services++;
        sum->ports += (int64_t)s->spec.ports_n;
        for (size_t i = 0; i < s->spec.routes_n; i++)
            ARRAY_ADD(hosts, hosts_n) = str_or_empty(s->spec.routes[i].host);
    }
    if (hosts_n > 0)
        qsort(hosts, hosts_n, sizeof(*hosts), by_text);
    for (size_t i = 0; i < hosts_n; i++)
        sum->hosts += i == 0 || !str_equal(hosts[i - 1], hosts[i]);
}

void quota_shares_add(struct store *store, const char *stack, struct quota_amounts *sum)
{
    cleanup_of(stack) struct stack row = {0};
    struct network *networks;
    struct service *services;
    size_t n;
    add_contents(store, stack, sum);
    store_each(store, TABLE_VOLUME, add_volume, &(struct census){store, stack, sum});
    if (store_find(store, TABLE_STACK, stack, &row) < 0)
        return;
    store_list(store, TABLE_NETWORK, BY_STACK_ID, row.id, &networks, &n);
    sum->networks += (int64_t)n;
    record_free_list(&network_type, networks, n);
    store_list(store, TABLE_SERVICE, BY_STACK_ID, row.id, &services, &n);
    add_services(services, n, sum);
    record_free_list(&service_type, services, n);
}

bool quota_shares_apply(const struct quota_amounts *l)
{
    return l->networks || l->volumes || l->secrets_bytes || l->ports || l->hosts || l->services;
}

struct quota_amounts quota_shares_default(const struct quota_cover *cover)
{
    struct quota_amounts left = defaults;
    for (size_t i = 0; i < cover->quotas_n; i++) {
        const struct quota_amounts *named = &cover->quotas[i].limits;
        left.networks *= !named->networks;
        left.volumes *= !named->volumes;
        left.secrets_bytes *= !named->secrets_bytes;
        left.ports *= !named->ports;
        left.hosts *= !named->hosts;
        left.services *= !named->services;
    }
    return left;
}
