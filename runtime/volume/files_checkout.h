/* SPDX-License-Identifier: Apache-2.0 */
/*
 * files_checkout - which files of a volume a deploy may delete.
 *
 * A deploy uploads a set of project files into a volume. Several Git checkouts of a project may
 * deploy into the same volume, and they differ in the files that Git ignores. So a file that is
 * missing from a deploy is deleted only if the same checkout has sent it before. A checkout's name
 * is any text. The unnamed checkout of older clients and FILES_ANY_CHECKOUT stand for all
 * checkouts. Pure.
 */
#ifndef WHERRY_RUNTIME_VOLUME_FILES_CHECKOUT_H
#define WHERRY_RUNTIME_VOLUME_FILES_CHECKOUT_H

#include "base/fs/any_checkout_name.h"
#include "base/fs/fileset.h"

/*
 * Find the files that a deploy must not delete: move the entries of @old that are in neither @new
 * nor @sent to *@ret_kept, which the caller releases. @old lists the volume's files, @new is being
 * deployed, and @sent is what the same checkout deployed last time.
 */
void files_checkout_split(struct fileset *old, const struct fileset *sent,
                          const struct fileset *new, struct fileset *ret_kept);

/*
 * Fill *@ret, which the caller releases, with copies of all entries of @new, and of the entries of
 * @kept whose parent directory is in the result. If both together exceed the limits of a file set,
 * @kept is left out.
 */
void files_checkout_join(const struct fileset *new, const struct fileset *kept,
                         struct fileset *ret);

#endif
