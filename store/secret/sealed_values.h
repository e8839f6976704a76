/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sealed_values - a table of all kinds of values in the state that are encrypted ("sealed") with
 * the cluster key.
 *
 * A rotation of the key and a restore both walk this table, so a new kind of value needs only a row
 * here, and a list in struct change_key_set. The CA's key and the unlock key are not in it, because
 * they are part of struct cluster_keys. Pure.
 */
#ifndef WHERRY_STORE_SECRET_SEALED_VALUES_H
#define WHERRY_STORE_SECRET_SEALED_VALUES_H

#include "store/store.h"

enum sealed_kind {
    SEALED_REGISTRY_PASSWORD,
    SEALED_SECRET_KEY,
    SEALED_SITE_KEY,
    SEALED_NOTIFIER_ADDRESS,
    SEALED_GIT_CREDENTIALS,
    SEALED_TARGET_ACCESS,
    SEALED_PROJECT_KEY,
    SEALED_KINDS
};

struct sealed_value {
    enum table table;
    size_t offset;      /* of the struct sealed in a row */
    const char *label;  /* The ciphertext is bound to it, so it must never change. */
    const char *noun;   /* what messages call a row */
    const char *remedy; /* for a value that cannot be decrypted; NULL: to remove its row */
    /* If key rotation cannot re-encrypt such a value, it drops the value instead of failing. */
    bool is_dispensable;
    /* A restore from a file keeps the value, or deals with it itself. It drops all others. */
    bool is_restored;
    /* Older releases write the rows without a value too, and all nodes must have the same state. */
    bool rewrites_empty;

    /* Return the name to which the value of @row is bound. The caller frees it. */
    char *(*name)(const void *row);
    /* Add @value, which is taken over, to @change as the successor of that of @row. */
    void (*add)(struct change_key_set *change, const void *row, struct sealed value);
    /* Return that successor, or NULL if @change has none or @row has changed since. Secrets lack
     * this function, because there can be too many to search (store/apply/secret/secret_keys.c). */
    const struct sealed *(*find)(const struct change_key_set *change, const void *row);
    /* Clear what else in @row depends on the value. This may be NULL. */
    void (*clear)(void *row);
};

extern const struct sealed_value sealed_values[SEALED_KINDS];

/* Return the value of this @kind in @row. It is empty if the row has none. */
struct sealed *sealed_value_of(const struct sealed_value *kind, void *row);

/* Remove the value from @row, with all that depends on it. */
void sealed_value_drop(const struct sealed_value *kind, void *row);

#endif
