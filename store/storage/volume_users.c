/* SPDX-License-Identifier: Apache-2.0 */
#include "store/storage/volume_users.h"

#include "base/base.h"
#include "store/db/internal.h"

void volume_users_list(struct store *store, const char *name, struct service **ret, size_t *ret_n)
{
    struct service *services;
    struct revision *revisions;
    size_t n, revisions_n;
    rows_mentioning(store, TABLE_SERVICE, MENTION_VOLUME, name, &services, &n);
    rows_mentioning(store, TABLE_REVISION, MENTION_VOLUME, name, &revisions, &revisions_n);
    services = mem_resize(services, n + revisions_n + 1, sizeof(*services));
    for (size_t i = 0; i < revisions_n; i++) {
        size_t k = 0;
        while (k < n && services[k].id != revisions[i].service_id)
            k++;
        if (k == n && store_get(store, TABLE_SERVICE, revisions[i].service_id, &services[n]) == 0)
            n++;
    }
    record_free_list(&revision_type, revisions, revisions_n);
    *ret = services;
    *ret_n = n;
}
