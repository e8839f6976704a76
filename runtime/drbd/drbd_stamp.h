/* SPDX-License-Identifier: Apache-2.0 */
/*
 * drbd_stamp - detect that a node's disk was rolled back, for example to a VM snapshot.
 *
 * The "stamp" is a counter that is stored both beside this node's copy of a replicated volume and
 * in the cluster's state. A lower stamp on the disk reveals a rollback. Steps 7 and 8 in
 * store/replication/replication.h have the details. Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_DRBD_DRBD_STAMP_H
#define WHERRY_RUNTIME_DRBD_DRBD_STAMP_H

#include "runtime/drbd/drbd_copy.h"

struct drbd_stamp {
    int64_t number; /* 0: the copy has no stamp; -1: the stamp cannot be read */
    bool sealed;    /* the copy was shut down cleanly, and has not been attached since */
};

/* Return the stamp of @copy. */
struct drbd_stamp drbd_stamp_read(const struct runtime *rt, const struct drbd_copy *copy);

/* Store @stamp durably. Only the first write for a copy needs free disk space. */
int drbd_stamp_write(const struct runtime *rt, const struct drbd_copy *copy,
                     struct drbd_stamp stamp, struct err *err);

/* Flush @copy, which has just been detached from DRBD. If it has a stamp, mark the stamp as sealed.
 */
int drbd_stamp_seal(const struct runtime *rt, const struct drbd_copy *copy, struct err *err);

#endif
