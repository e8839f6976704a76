/* SPDX-License-Identifier: Apache-2.0 */
/*
 * drbd_rollback_stamp - a counter beside a copy's image, which detects that its disk was rolled
 * back.
 *
 * Steps 7 and 8 in store/replication/replication.h say how it is used. Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_DRBD_DRBD_ROLLBACK_STAMP_H
#define WHERRY_RUNTIME_DRBD_DRBD_ROLLBACK_STAMP_H

#include "runtime/drbd/drbd_copy.h"

struct drbd_stamp {
    int64_t number; /* 0: there is none; -1: it cannot be read */
    bool sealed;    /* the copy was shut down cleanly, and has not been attached since */
};

/* Return the stamp of @copy. */
struct drbd_stamp drbd_stamp_read(const struct runtime *rt, const struct drbd_copy *copy);

/* Store @stamp durably. Only the first one needs free space. */
int drbd_stamp_write(const struct runtime *rt, const struct drbd_copy *copy,
                     struct drbd_stamp stamp, struct err *err);

/* Flush @copy, which has just been detached, and seal its stamp if it has one. */
int drbd_stamp_seal(const struct runtime *rt, const struct drbd_copy *copy, struct err *err);

#endif
