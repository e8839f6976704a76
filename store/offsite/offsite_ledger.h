/* SPDX-License-Identifier: Apache-2.0 */
/*
 * offsite_ledger - record which snapshots a backup target should have, so that missing ones are
 * noticed.
 *
 * This record is the "ledger". If a snapshot's file goes missing, restic regards the snapshot's
 * data as unused, and only the ledger shows that the data is still needed. A snapshot is added when
 * its backup is reported, or when a successful check finds it. It is removed before a prune deletes
 * it, or when a user accepts its loss. So even after a crash, the ledger never lists a snapshot
 * that Wherry itself has deleted.
 *
 * A set of snapshots is stored as their short IDs, four bytes each, in ascending order. Pure
 * functions; any thread.
 */
#ifndef WHERRY_STORE_OFFSITE_OFFSITE_LEDGER_H
#define WHERRY_STORE_OFFSITE_OFFSITE_LEDGER_H

#include "base/record/record.h"

enum {
    SHORT_ID_BYTES = 4,
    SHORT_ID_SIZE = 2 * SHORT_ID_BYTES + 1, /* bytes of a short ID as a hex string */
    SHORT_IDS_MAX = 50000,                  /* IDs in a set that is stored or reported */
};

struct offsite_ledger {
    struct bytes own;       /* the snapshots that this cluster made */
    struct bytes inherited; /* snapshots of the clusters that this cluster was restored from */
    /* Expired snapshots at an append-only target, which a user may delete at any time. */
    struct bytes expired;
} RECORD(offsite_ledger);

struct offsite_ledger_update {
    struct offsite_ledger added;
    struct offsite_ledger removed;
} RECORD(offsite_ledger_update);

/* Add the snapshot @id to @set. An ID that does not start with eight hex digits is ignored. */
void short_ids_add(struct bytes *set, const char *id);

/* Return true if @set has the short form of @id. */
bool short_ids_have(const struct bytes *set, const char *id);

/* Put into @ret, which must be empty, the first SHORT_IDS_MAX IDs of @set that @other lacks. */
void short_ids_subtract(const struct bytes *set, const struct bytes *other, struct bytes *ret);

/* Write the ID at position @i of @set to @ret. Returns false if @i is past the end of the set. */
bool short_ids_get(const struct bytes *set, size_t i, char ret[SHORT_ID_SIZE]);

/* Apply @update to @ledger. A set that is full takes no more IDs. */
void offsite_ledger_apply(struct offsite_ledger *ledger,
                          const struct offsite_ledger_update *update);

#endif
