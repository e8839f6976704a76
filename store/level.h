/* SPDX-License-Identifier: Apache-2.0 */
/*
 * level - which changes, and which fields of them, a build knows.
 *
 * A level is a number that a build knows all of: 8 is the first release, 0.8.0; whatever a later
 * one adds to the state has the level of that release. The cluster's row has the active level. It
 * is raised by a change of its own (CHANGE_LEVEL_RAISE) once all members know a higher one, and
 * never lowered. Nothing above the active level may be proposed: a member that does not know it
 * would have to stop.
 *
 *     a new kind of change    change_kind_level() has its number
 *     a new field             int64_t cost FIELD(.since = 10);
 *     a new value of an enum  enum service_mode mode FIELD(.newer = MODE_ONCE, .newer_since = 10);
 *     a new table             schema_additions; left out of snapshots while it is empty
 *
 * Pure functions; any thread.
 */
#ifndef WHERRY_STORE_LEVEL_H
#define WHERRY_STORE_LEVEL_H

#include "store/change.h"

struct store;

enum {
    LEVEL_FIRST = 8,
};

/* --- feature_level_of_state.c: what this build knows
 * --------------------------------------------------------- */

extern const unsigned short LEVEL_KNOWN;

/* The level of a kind's number. */
int change_kind_level(int kind);

/* "CREATE TABLE …" and "CREATE INDEX …" that came after the first release (sql.c), by level. Ends
 * with an empty one. */
extern const struct schema_addition {
    int level;
    const char *create;
} schema_additions[];

/* --- level.c ---------------------------------------------------------------------------------- */

/* The level that whoever applies @change must know: of its kind, and of the fields it uses. */
int change_level(const struct change *change);

/* The highest level of the fields of @record that are set; LEVEL_FIRST when all are of it. */
int record_level(const struct record_type *type, const void *record);

/* Empty the fields of @record that are above @level. */
void record_lower(const struct record_type *type, void *record, int level);

/* What a row or a machine says as a level. */
int level_of(int64_t number);

/* Refuse (ERR_UNSUPPORTED) the state of a cluster whose level this build does not know. */
int level_check_state(int64_t level, struct err *err);

/* The active level of the cluster; LEVEL_KNOWN while there is none. */
int store_level(struct store *store);

#endif
