/* SPDX-License-Identifier: Apache-2.0 */
#include "node/common/storage_use.h"

#include "base/base.h"
#include "node/common/daemon.h"
#include "store/storage/storage.h"

struct storage_use storage_use_of(struct daemon *d, char *key)
{
    cleanup_of(cluster) struct cluster cluster = {0};
    struct storage_use use = {.marked = storage_mark_exists(d->store, d->name, key),
                              .temporary = key && storage_key_is_temporary(key)};
    use.key = key;
    store_get(d->store, TABLE_CLUSTER, 1, &cluster);
    str_fill(use.cluster, sizeof(use.cluster), str_or_empty(cluster.uuid));
    return use;
}
