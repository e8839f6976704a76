/* SPDX-License-Identifier: Apache-2.0 */
#include "store/spec/sidecars.h"

#include "base/base.h"
#include "store/level.h"
#include "store/spec/lifecycle.h"
#include "store/store.h"

bool sidecar_is_of(const struct service *service, const struct service *partner)
{
    return service->spec.sidecar && !service->removed && !partner->removed &&
           service->stack_id == partner->stack_id &&
           str_equal(service->spec.network_of, partner->name);
}

struct sidecars sidecars_of(struct store *store, const struct service *partner)
{
    struct sidecars found = {0};
    size_t n;
    store_list(store, TABLE_SERVICE, BY_STACK_ID, partner->stack_id, &found.items, &n);
    for (size_t i = 0; i < n; i++)
        if (sidecar_is_of(&found.items[i], partner))
            found.items[found.n++] = found.items[i];
        else
            record_release(&service_type, &found.items[i]);
    return found;
}

void sidecars_release(struct sidecars *sidecars)
{
    record_free_list(&service_type, sidecars->items, sidecars->n);
    *sidecars = (struct sidecars){0};
}

/* A revision gets its row, and with it the next ID, when it is replaced. A deploy replaces the
 * partner's before the sidecar's. */
int64_t sidecar_revision_with(struct store *store, const struct service *sidecar,
                              const struct service *partner, int64_t revision)
{
    struct revision *rows;
    size_t n;
    int64_t replaced_id = INT64_MAX, found = 0;
    store_list(store, TABLE_REVISION, BY_SERVICE_ID, partner->id, &rows, &n);
    for (size_t i = 0; i < n; i++)
        if (rows[i].revision == revision)
            replaced_id = rows[i].id;
    record_free_list(&revision_type, rows, n);
    store_list(store, TABLE_REVISION, BY_SERVICE_ID, sidecar->id, &rows, &n);
    for (size_t i = 0; i < n && found == 0; i++)
        if (rows[i].id > replaced_id)
            found = rows[i].revision;
    record_free_list(&revision_type, rows, n);
    return found;
}

bool sidecar_has_left(const struct service *sidecar, const struct service *partner)
{
    return sidecar->spec.sidecar && sidecar->removed && !partner->removed &&
           sidecar->stack_id == partner->stack_id &&
           str_equal(sidecar->spec.network_of, partner->name) &&
           !spec_needs_sidecar(&partner->spec, sidecar->name);
}

bool sidecar_is_leaving(struct store *store, const struct service *service)
{
    cleanup_of(service) struct service partner = {0};
    return service->removed && service->spec.sidecar && store_level(store) >= POD_LEVEL &&
           store_find_service(store, service->stack, service->spec.network_of, &partner) == 0 &&
           sidecar_has_left(service, &partner);
}

/* True if @sidecar existed when @then, a revision of @partner, was replaced. */
static bool was_beside(const struct service *sidecar, const struct service *partner,
                       const struct revision *then, const struct revision *rows, size_t n)
{
    if (sidecar->removed && sidecar->modified_index < then->created_index)
        return false;
    if (spec_needs_sidecar(&then->spec, sidecar->name))
        return true;
    /* One that was needed before and after had left the file, and is back in its old row. */
    for (size_t i = 0; i < n && spec_needs_sidecar(&partner->spec, sidecar->name); i++)
        if (rows[i].service_id == partner->id && rows[i].revision < then->revision &&
            spec_needs_sidecar(&rows[i].spec, sidecar->name))
            return false;
    return sidecar->id < then->id;
}

int64_t sidecar_revision_beside(const struct service *sidecar, const struct service *partner,
                                int64_t revision, const struct revision *rows, size_t n)
{
    const struct revision *then = NULL;
    int64_t found = sidecar->revision;
    for (size_t i = 0; i < n && !then && revision != partner->revision; i++)
        if (rows[i].service_id == partner->id && rows[i].revision == revision)
            then = &rows[i];
    if (!then)
        return sidecar->removed ? 0 : found;
    for (size_t i = 0; i < n; i++)
        if (rows[i].service_id == sidecar->id && rows[i].id > then->id && rows[i].revision < found)
            found = rows[i].revision;
    return was_beside(sidecar, partner, then, rows, n) ? found : 0;
}
