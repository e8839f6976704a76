/* SPDX-License-Identifier: Apache-2.0 */
/*
 * volume_operation - the one operation that a named volume may have at a time.
 *
 * Moves and restores have rows of their own (offsite.h). A switch to the other copy, and a
 * conversion to another number of copies, are in the volume's row (replication.h). A command is
 * refused while another operation is under way. A conversion comes from a deploy, so it waits.
 *
 * Pure functions; the store's thread.
 */
#ifndef WHERRY_STORE_VOLUME_OPERATION_H
#define WHERRY_STORE_VOLUME_OPERATION_H

#include "store/model.h"

struct err;
struct store;

enum volume_operation {
    VOLUME_IDLE,
    VOLUME_RESTORING,
    VOLUME_MOVING,
    VOLUME_SWITCHING,  /* a user moves a volume that has two copies */
    VOLUME_CONVERTING, /* only from REPLICATION_AHEAD_LEVEL on */
};

/* Return the operation that is under way on the volume @name. */
enum volume_operation volume_operation_of(struct store *store, const char *name);

/* Fail with ERR_CONFLICT if there is one, other than a switch, which can be redirected. */
int volume_operation_check_none(struct store *store, const char *name, struct err *err);

/* Return true if the conversion of the volume @name is under way, and no work that runs once has to
 * finish before its tasks stop. */
bool volume_conversion_may_stop_tasks(struct store *store, const char *name);

/* Return the number of copies that @volume is being converted to, or waits to be; 0: neither. */
int volume_conversion_target(struct store *store, const struct volume *volume);

/* Return what that conversion is doing, for people: "copying the files". The caller frees it. */
char *volume_conversion_status(struct store *store, const struct volume *volume);

#endif
