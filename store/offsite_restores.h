/* SPDX-License-Identifier: Apache-2.0 */
/*
 * offsite_restores - where a restore (offsite.h) happens, and which tasks wait for it.
 *
 * Pure functions; the store's thread.
 */
#ifndef WHERRY_STORE_OFFSITE_RESTORES_H
#define WHERRY_STORE_OFFSITE_RESTORES_H

#include "store/offsite.h"

/* "KIND/DESTINATION", as a new string. */
char *offsite_restore_name(enum offsite_kind kind, const char *destination);

/* True until it is DONE or FAILED. */
static inline bool offsite_restore_is_active(const struct offsite_restore *row)
{
    return row->phase < RESTORE_DONE;
}

/* True while its destination may be empty or half restored, so that it must not be backed up. */
static inline bool offsite_restore_closes(const struct offsite_restore *row)
{
    return offsite_restore_is_active(row) && (row->fresh || row->phase > RESTORE_FETCHING);
}

#endif
