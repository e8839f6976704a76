/* SPDX-License-Identifier: Apache-2.0 */
/*
 * files_checkout - which files of a volume a deploy may delete.
 *
 * Several checkouts of a project deploy into one volume, and they differ in what Git ignores. A
 * file that a set lacks is deleted only if the same checkout has sent it before. A checkout's name
 * is any text. The unnamed checkout of older clients and FILES_ANY_CHECKOUT stand for all
 * checkouts. Pure.
 */
#ifndef WHERRY_RUNTIME_VOLUME_FILES_CHECKOUT_H
#define WHERRY_RUNTIME_VOLUME_FILES_CHECKOUT_H

#include "base/fs/checkout_name.h"
#include "base/fs/fileset.h"

/* Move to *@ret_kept the entries of @old that neither @new nor @sent has. @sent is the set that the
 * checkout of @new sent last. */
void files_checkout_split(struct fileset *old, const struct fileset *sent,
                          const struct fileset *new, struct fileset *ret_kept);

/* Fill *@ret with copies of all entries of @new, and of those of @kept that still have a directory.
 * If that is more than a set may hold, with those of @new alone. */
void files_checkout_join(const struct fileset *new, const struct fileset *kept,
                         struct fileset *ret);

#endif
