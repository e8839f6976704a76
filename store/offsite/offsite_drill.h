/* SPDX-License-Identifier: Apache-2.0 */
/*
 * offsite_drill - list the drills (test restores) that check whether a database's last
 * backup would work.
 *
 * Each backup target has one drill for the repository as a whole. There is also a drill for each
 * volume that is in use and whose last backup has a dump or an SQLite database. Such a drill runs
 * on the volume's node, because only that node is sure to have the service's image, files and
 * secrets. Pure functions; the store's thread.
 */
#ifndef WHERRY_STORE_OFFSITE_OFFSITE_DRILL_H
#define WHERRY_STORE_OFFSITE_OFFSITE_DRILL_H

#include "store/offsite/offsite_items.h"

/* Append the drills of @target to *@items, a list of *@n items from offsite_items_list(). Each new
 * item is like the item of its volume, but has the kind OFFSITE_DRILL, the name "drill:VOLUME" and
 * no writers. */
void offsite_drill_add(struct store *store, const struct offsite_target *target,
                       struct offsite_item **items, size_t *n);

/* If @kind and @item name the drill of a volume, return the volume's name, which points into @item.
 * Returns NULL for any other job. */
const char *offsite_drill_volume(enum offsite_kind kind, const char *item);

#endif
