/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sealed_value - a table of all kinds of values in the state that are encrypted ("sealed") with
 * the cluster key.
 *
 * A rotation of the key and a restore both walk this table, so a new kind of value needs only an
 * entry here, and a list in struct change_key_set. The CA's key and the unlock key are not in the
 * table, because they are part of struct cluster_keys.
 *
 * Below, a "row" is the row of the cluster state that contains a value. A value is "bound" to a
 * label and a name: it can be decrypted only together with them. Pure.
 */
#ifndef WHERRY_STORE_SECRET_SEALED_VALUE_H
#define WHERRY_STORE_SECRET_SEALED_VALUE_H

#include "store/store.h"

enum sealed_kind {
    SEALED_REGISTRY_PASSWORD,
    SEALED_SECRET_KEY,
    SEALED_SITE_KEY,
    SEALED_NOTIFIER_ADDRESS,
    SEALED_GIT_CREDENTIALS,
    SEALED_TARGET_ACCESS,
    SEALED_PROJECT_KEY,
    SEALED_RECORD_KEY,
    SEALED_KINDS
};

struct sealed_value {
    enum table table;  /* the table whose rows contain such values */
    size_t offset;     /* the offset of the struct sealed in a row */
    const char *label; /* the ciphertext is bound to this text, so it must never change */
    const char *noun;  /* what messages call a row */
    /* The advice to give if a value cannot be decrypted. If NULL, the advice is to remove the row.
     */
    const char *remedy;
    /* If key rotation cannot re-encrypt such a value, it drops the value instead of failing. */
    bool is_dispensable;
    /* The change lists each such value as an empty one. So a value that it lacks is newer than the
     * rotation, which is then refused. */
    bool lists_lost;
    /* When the cluster is restored from a file, the restore keeps this kind of value or handles it
     * specially. It drops the values of all other kinds. */
    bool is_restored;
    /* Key rotation also rewrites the rows that have no value. Older releases do so, and all nodes
     * must have the same state. */
    bool rewrites_empty;

    /* Return the name to which the value of @row is bound. The caller frees it. */
    char *(*name)(const void *row);
    /* Add @value to @change as the re-encrypted value of @row. Takes ownership of @value. */
    void (*add)(struct change_key_set *change, const void *row, struct sealed value);
    /* Return the re-encrypted value of @row from @change. Returns NULL if @change has none, or if
     * @row has changed since. This pointer is NULL for secrets, because there can be too many to
     * search (store/apply/secret/secret_keys.c). */
    const struct sealed *(*find)(const struct change_key_set *change, const void *row);
    /* Clear the other fields of @row that depend on the value. This pointer may be NULL. */
    void (*clear)(void *row);
};

extern const struct sealed_value sealed_values[SEALED_KINDS];

/* Return the value of this @kind in @row. It is empty if the row has none. */
struct sealed *sealed_value_of(const struct sealed_value *kind, void *row);

/* Remove the value from @row, with all that depends on it. */
void sealed_value_drop(const struct sealed_value *kind, void *row);

#endif
