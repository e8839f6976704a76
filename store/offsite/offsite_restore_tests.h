/* SPDX-License-Identifier: Apache-2.0 */
/*
 * offsite_restore_tests - list the drills (test restores) that check whether a database's last
 * backup would work.
 *
 * Besides the target's own drill, there is one for each volume that is in use and whose last backup
 * has a dump or an SQLite database. It runs on the volume's node, because only that is sure to have
 * the service's image, files and secrets. Pure functions; the store's thread.
 */
#ifndef WHERRY_STORE_OFFSITE_OFFSITE_RESTORE_TESTS_H
#define WHERRY_STORE_OFFSITE_OFFSITE_RESTORE_TESTS_H

#include "store/offsite/offsite_items.h"

/* Append the drills of @target to the *@n *@items from offsite_items_list(). Each is like the item
 * of its volume, but has the kind OFFSITE_DRILL, the name "drill:VOLUME" and no writers. */
void offsite_drills_add(struct store *store, const struct offsite_target *target,
                        struct offsite_item **items, size_t *n);

/* Return the volume whose drill has this @kind and @item; borrowed. NULL for any other job. */
const char *offsite_drill_volume(enum offsite_kind kind, const char *item);

#endif
