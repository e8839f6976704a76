/* SPDX-License-Identifier: Apache-2.0 */
#include "node/security/trust/sealing.h"

#include "base/base.h"

void sealing_close(const struct seal_key *key, enum sealed_kind kind, const char *name,
                   const void *data, size_t len, struct sealed *ret)
{
    seal_close(key, sealed_values[kind].label, name, data, len, ret);
}

int sealing_open(const struct seal_key *key, enum sealed_kind kind, const char *name,
                 const struct sealed *value, struct buf *out, struct err *err)
{
    return seal_open(key, sealed_values[kind].label, name, value, out, err);
}

int sealing_rotate(struct store *store, enum sealed_kind kind, const struct seal_key *now,
                   const struct seal_key *next, struct change_key_set *change, struct err *err)
{
    const struct sealed_value *of = &sealed_values[kind];
    const struct record_type *type = store_table_type(of->table);
    char *rows;
    size_t n;
    int rv = 0;
    store_list(store, of->table, BY_NONE, 0, &rows, &n);
    for (size_t i = 0; i < n && rv == 0; i++) {
        void *row = rows + i * type->size;
        const struct sealed *value = sealed_value_of(of, row);
        if (value->data.len == 0)
            continue;
        cleanup_free char *name = of->name(row);
        cleanup_secret struct buf plain = BUF_INIT;
        struct sealed resealed = {0};
        struct err why;
        if (sealing_open(now, kind, name, value, &plain, &why) == 0) {
            sealing_close(next, kind, name, plain.data ? plain.data : "", plain.len, &resealed);
            of->add(change, row, resealed);
        } else if (of->lists_lost) {
            of->add(change, row, resealed);
        } else if (!of->is_dispensable) {
            rv = err_set(err, why.code, "cannot decrypt %s%s%.80s with the cluster key; %s",
                         of->noun, *name ? " " : "", name,
                         of->remedy ? of->remedy : "remove it first");
        }
    }
    record_free_list(type, rows, n);
    return rv;
}
