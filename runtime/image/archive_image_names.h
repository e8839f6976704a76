/* SPDX-License-Identifier: Apache-2.0 */
/*
 * archive_image_names - choose the names of the images that are loaded from an archive. A name
 * comes from the archive, from its file name, or from the user.
 */
#ifndef WHERRY_RUNTIME_IMAGE_ARCHIVE_IMAGE_NAMES_H
#define WHERRY_RUNTIME_IMAGE_ARCHIVE_IMAGE_NAMES_H

struct err;
struct image_fetch;

/* Replace the names in @f with normalized ones. @name, which may be NULL, renames the archive's
 * only image; if some images have names, the unnamed ones are dropped first. An archive may give
 * only tags (":v1"). They are appended to @name if that has no tag, and without @name to a name
 * made from the file name @archive ("app.tar.gz", or "" if there is none). An unnamed image among
 * several is named by its digest, because the user cannot name it. ERR_INVALID if a name is
 * needed. */
int load_names_settle(struct image_fetch *f, const char *name, const char *archive,
                      struct err *err);

#endif
