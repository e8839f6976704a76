/* SPDX-License-Identifier: Apache-2.0 */
/*
 * load_names - choose the names of the images that are loaded from an archive. A name
 * comes from the archive, from its file name, or from the user.
 */
#ifndef WHERRY_RUNTIME_IMAGE_LOAD_NAMES_H
#define WHERRY_RUNTIME_IMAGE_LOAD_NAMES_H

struct err;
struct image_fetch;

/* Replace the image names in @f with their final, normalized form.
 *
 * Unless @name is NULL, it renames the archive's only image. If some images have names, the unnamed
 * images are dropped first.
 *
 * An archive may give only tags (":v1"). These are appended to @name if @name has no tag. Without
 * @name, they are appended to a name derived from @archive, the archive's file name ("app.tar.gz",
 * or "" if it has none).
 *
 * An unnamed image among several is named by its digest, because the user cannot name it. Returns
 * ERR_INVALID if the user has to supply a name. */
int load_names_settle(struct image_fetch *f, const char *name, const char *archive,
                      struct err *err);

#endif
