/* SPDX-License-Identifier: Apache-2.0 */
/*
 * offline_bundle_delta - store a bundle as its difference from an earlier one, the base. Both are
 * compared as tokens (base/delta/gzip_tokens.h), so a change inside a compressed layer stays small.
 *
 *     "wherry bundle difference 1\n"
 *     the digest of the base, that of the result, and the base's file name, a line each
 *     for each window of the result: 'T' if it is tokens, or 'B' if it is bytes; its runs; u32 0
 *     run: u32 size, u64 offset in the base's windows; or all ones, and the bytes follow
 *
 * Numbers are little-endian. Blocking.
 */
#ifndef WHERRY_CLI_MACHINE_OFFLINE_BUNDLE_DELTA_H
#define WHERRY_CLI_MACHINE_OFFLINE_BUNDLE_DELTA_H

#include <stdbool.h>

struct err;

enum {
    /* A difference copies at most this many times the size of its base. Beyond that, the writer
     * includes the bytes themselves. */
    BUNDLE_COPIES_MAX = 32,
};

/* True when the file @fd is a difference, of whichever version. */
bool bundle_is_delta(int fd);

/* Write to @out_fd the difference of the bundle @whole_fd to the one at @base. */
int bundle_delta_write(int whole_fd, const char *base, int out_fd, struct err *err);

/* Make the whole bundle from the difference at @path, as a nameless file in @folder that the caller
 * closes. Without @base, that is looked for beside @path. ERR_NOTFOUND: it is missing.
 * ERR_CONFLICT: it is another file. ERR_CORRUPT: the result does not have its digest.
 * ERR_TOOBIG: it copies more than BUNDLE_COPIES_MAX allows; nothing was written. */
int bundle_delta_apply(const char *path, const char *base, const char *folder, int *ret_fd,
                       struct err *err);

/* Make a nameless file in @folder, which the caller closes. */
int bundle_nameless_file(const char *folder, int *ret_fd, struct err *err);

#endif
