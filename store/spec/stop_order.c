/* SPDX-License-Identifier: Apache-2.0 */
#include "store/spec/stop_order.h"

#include "base/base.h"

bool stop_order_is_before(const struct spec *spec, const struct needs *needs, const char *stack,
                          const char *other_stack, const char *other_name)
{
    for (size_t i = 0; i < needs->list_n; i++)
        if (str_equal(needs->list[i].service, other_name) && str_equal(stack, other_stack))
            return true;
    return !spec->sidecar && str_equal(spec_beside(spec), other_name) &&
           str_equal(spec_network_stack(spec, stack), other_stack);
}

/* Return for each item whether it is @own or waits for that, perhaps through others. */
static bool *find_later_items(const void *items, size_t n, size_t own, stops_before_cb stops_before)
{
    bool *is_later = mem_alloc(n, sizeof(*is_later));
    cleanup_free size_t *queue = mem_alloc(n, sizeof(*queue));
    size_t queued = 0;
    is_later[own] = true;
    queue[queued++] = own;
    for (size_t i = 0; i < queued; i++)
        for (size_t next = 0; next < n; next++)
            if (!is_later[next] && stops_before(items, queue[i], next)) {
                is_later[next] = true;
                queue[queued++] = next;
            }
    return is_later;
}

bool stop_order_must_wait(const void *items, size_t n, size_t own, stops_before_cb stops_before)
{
    cleanup_free bool *is_later = NULL;
    check(own < n);
    for (size_t i = 0; i < n; i++) {
        if (i == own || !stops_before(items, i, own))
            continue;
        if (!is_later)
            is_later = find_later_items(items, n, own, stops_before);
        if (!is_later[i])
            return true;
    }
    return false;
}
