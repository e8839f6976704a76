/* SPDX-License-Identifier: Apache-2.0 */
/*
 * offsite_ledger - record which snapshots a backup target should have, so that missing ones are
 * noticed.
 *
 * The data of a snapshot whose file is out of reach looks unused to restic, and only the ledger
 * shows that it is not. A snapshot enters with the report of its backup, or when a check that
 * passes finds it. It leaves before a prune forgets it, or when a user gives it up. So after a
 * crash at any point, the ledger has no snapshot that Wherry has forgotten.
 *
 * A set of snapshots is their short IDs, of four bytes each, in ascending order. Pure functions;
 * any thread.
 */
#ifndef WHERRY_STORE_OFFSITE_OFFSITE_LEDGER_H
#define WHERRY_STORE_OFFSITE_OFFSITE_LEDGER_H

#include "base/record/record.h"

enum {
    SHORT_ID_BYTES = 4,
    SHORT_ID_SIZE = 2 * SHORT_ID_BYTES + 1, /* as a text */
    SHORT_IDS_MAX = 50000,                  /* in a set that is stored or reported */
};

struct offsite_ledger {
    struct bytes own;
    struct bytes inherited; /* of the clusters that this one was restored from */
    struct bytes expired;   /* at an append-only target: a user may delete these at any time */
} RECORD(offsite_ledger);

struct offsite_ledger_update {
    struct offsite_ledger added;
    struct offsite_ledger removed;
} RECORD(offsite_ledger_update);

/* Add the snapshot @id to @set. An ID that does not start with eight hex digits is ignored. */
void short_ids_add(struct bytes *set, const char *id);

/* Put into @ret, which must be empty, the first SHORT_IDS_MAX IDs of @set that @other lacks. */
void short_ids_subtract(const struct bytes *set, const struct bytes *other, struct bytes *ret);

/* Write the ID at position @i of @set to @ret. False if the set is not that large. */
bool short_ids_get(const struct bytes *set, size_t i, char ret[SHORT_ID_SIZE]);

/* Apply @update to @ledger. A set that is full takes no more IDs. */
void offsite_ledger_apply(struct offsite_ledger *ledger,
                          const struct offsite_ledger_update *update);

#endif
