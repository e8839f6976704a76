/* SPDX-License-Identifier: Apache-2.0 */
#include "store/spec/sidecars.h"

#include "base/base.h"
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
