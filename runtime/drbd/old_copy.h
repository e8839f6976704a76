/* SPDX-License-Identifier: Apache-2.0 */
/*
 * old_copy - read the files in a former copy of a replicated volume, whose disk image was
 * kept as an ordinary volume by drbd_copy_set_aside().
 *
 * Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_DRBD_OLD_COPY_H
#define WHERRY_RUNTIME_DRBD_OLD_COPY_H

struct err;
struct runtime;

/* Open the directory with the files of volume @name, and return the descriptor. If the volume is a
 * former copy, its disk image is mounted read-only, without a mount point, until the descriptor is
 * closed. */
int old_copy_open(struct runtime *rt, const char *name, struct err *err);

#endif
