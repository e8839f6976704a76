/* SPDX-License-Identifier: Apache-2.0 */
#include "node/plan/stable_order.h"

#include "base/base.h"
#include "cluster/api/api.h"
#include "store/store.h"

/* What a list consists of. */
struct kind {
    size_t size;
    const struct record_type *type; /* NULL: strings */
    bool (*is_about_same)(const void *a, const void *b);
};

static bool same_network(const void *left, const void *right)
{
    const struct attachment *a = left;
    const struct attachment *b = right;
    return a->full == b->full && str_equal(a->network, b->network);
}

static bool same_limit(const void *left, const void *right)
{
    return str_equal(((const struct ulimit_spec *)left)->name,
                     ((const struct ulimit_spec *)right)->name);
}

static bool same_service(const void *left, const void *right)
{
    return str_equal(((const struct depends_spec *)left)->service,
                     ((const struct depends_spec *)right)->service);
}

static bool same_key(const void *left, const void *right)
{
    return str_equal(((const struct pair *)left)->key, ((const struct pair *)right)->key);
}

/* Of "NAME ADDRESS". */
static bool same_host(const void *left, const void *right)
{
    const char *a = str_or_empty(*(char *const *)left);
    const char *b = str_or_empty(*(char *const *)right);
    size_t len = strcspn(a, " ");
    return len == strcspn(b, " ") && memcmp(a, b, len) == 0;
}

static const struct kind networks = {sizeof(struct attachment), &attachment_type, same_network};
static const struct kind limits = {sizeof(struct ulimit_spec), &ulimit_spec_type, same_limit};
static const struct kind services = {sizeof(struct depends_spec), &depends_spec_type, same_service};
static const struct kind pairs = {sizeof(struct pair), &pair_type, same_key};
static const struct kind hosts = {sizeof(char *), NULL, same_host};

static bool is_same(const struct kind *kind, const void *a, const void *b)
{
    return kind->type ? record_equal(kind->type, a, b)
                      : str_equal(*(char *const *)a, *(char *const *)b);
}

/* Put the @n items of @list in the order of @like, unless they are others. */
static void arrange_list(const struct kind *kind, void *list, size_t n, const void *like,
                         size_t like_n)
{
    if (n != like_n || n < 2)
        return;
    cleanup_free char *sorted = mem_alloc(n, kind->size);
    cleanup_free bool *taken = mem_alloc(n, sizeof(*taken));
    for (size_t i = 0; i < n; i++) {
        const char *wanted = (const char *)like + i * kind->size;
        size_t k = 0;
        while (k < n && (taken[k] || !kind->is_about_same((char *)list + k * kind->size, wanted)))
            k++;
        if (k == n || !is_same(kind, (char *)list + k * kind->size, wanted))
            return;
        taken[k] = true;
        memcpy(sorted + i * kind->size, (char *)list + k * kind->size, kind->size);
    }
    memcpy(list, sorted, n * kind->size);
}

void stable_order_spec(struct spec *spec, const struct spec *stored)
{
    struct container_options *options = &spec->options;
    arrange_list(&networks, spec->networks, spec->networks_n, stored->networks, stored->networks_n);
    arrange_list(&services, spec->depends_on, spec->depends_on_n, stored->depends_on,
                 stored->depends_on_n);
    arrange_list(&hosts, options->extra_hosts, options->extra_hosts_n, stored->options.extra_hosts,
                 stored->options.extra_hosts_n);
    arrange_list(&limits, options->ulimits, options->ulimits_n, stored->options.ulimits,
                 stored->options.ulimits_n);
    arrange_list(&pairs, options->logging.options, options->logging.options_n,
                 stored->options.logging.options, stored->options.logging.options_n);
}

void stable_order(struct store *store, struct deploy_request *deploy)
{
    for (size_t i = 0; i < deploy->services_n; i++) {
        cleanup_of(service) struct service service = {0};
        if (store_find_service(store, deploy->name, deploy->services[i].name, &service) == 0)
            stable_order_spec(&deploy->services[i].spec, &service.spec);
    }
}
