/* SPDX-License-Identifier: Apache-2.0 */
/* archive_download - fetch an archive by HTTP, through wherry-image. Blocking; any thread. */
#ifndef WHERRY_RUNTIME_IMAGE_ARCHIVE_DOWNLOAD_H
#define WHERRY_RUNTIME_IMAGE_ARCHIVE_DOWNLOAD_H

#include "runtime/image/image.h"

/* Download @url to the new file @path, creating its directory. The size limit is the same as for an
 * image. After a failure the caller removes the file. Errors do not quote @url, which may hold a
 * password. */
int archive_download(struct runtime *rt, const char *url, const char *path,
                     image_progress_cb progress, void *arg, struct err *err);

#endif
