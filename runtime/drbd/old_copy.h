/* SPDX-License-Identifier: Apache-2.0 */
/*
 * old_copy - the files in a copy of a replicated volume that was set aside (drbd_copy_set_aside()).
 *
 * Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_DRBD_OLD_COPY_H
#define WHERRY_RUNTIME_DRBD_OLD_COPY_H

struct err;
struct runtime;

/* Open the directory with the files of volume @name, and return the descriptor. If the volume is
 * such a copy, its image is mounted read-only, in no directory, until the descriptor is closed. */
int old_copy_open(struct runtime *rt, const char *name, struct err *err);

#endif
