/* SPDX-License-Identifier: Apache-2.0 */
#include "store/apply/network/auth_users.h"

#include "base/base.h"
#include "store/apply/apply.h"
#include "store/network/forward_auth.h"

#define WORD_PREFIX "auth:"

char *auth_users_word(const struct route_spec *route, const char *stack)
{
    if (!forward_auth_is_on(route))
        return NULL;
    cleanup_free char *service = forward_auth_service(&route->rules.forward_auth, stack);
    return str_printf(WORD_PREFIX "%s", service);
}

static bool contains(const int64_t *ports, size_t n, int64_t port)
{
    for (size_t i = 0; i < n; i++)
        if (ports[i] == port)
            return true;
    return false;
}

size_t auth_users_ports(struct store *store, int64_t service_id, int64_t *ports, size_t max)
{
    cleanup_of(service) struct service auth = {0};
    struct service *users;
    size_t users_n, n = 0;
    if (store_get(store, TABLE_SERVICE, service_id, &auth) < 0)
        return 0;
    cleanup_free char *wanted = str_printf(WORD_PREFIX "%s.%s", auth.stack, auth.name);
    rows_mentioning(store, TABLE_SERVICE, MENTION_HOST, wanted, &users, &users_n);
    for (size_t i = 0; i < users_n; i++)
        for (size_t k = 0; k < users[i].spec.routes_n && !users[i].removed && n < max; k++) {
            const struct route_spec *route = &users[i].spec.routes[k];
            const int64_t port = route->rules.forward_auth.port;
            cleanup_free char *word = auth_users_word(route, users[i].stack);
            if (word && str_equal(word, wanted) && !contains(ports, n, port))
                ports[n++] = port;
        }
    record_free_list(&service_type, users, users_n);
    return n;
}
