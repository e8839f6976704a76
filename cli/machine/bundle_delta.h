/* SPDX-License-Identifier: Apache-2.0 */
/*
 * bundle_delta - store an offline bundle as a delta: its difference from an earlier bundle,
 * the base.
 *
 * Both bundles are converted piece by piece ("windows") to gzip's literals and matches ("tokens",
 * base/delta/gzip.h) and compared in that form, so a small change inside a compressed layer
 * gives a small delta. A delta file contains:
 *
 *     "wherry bundle difference 1\n"
 *     three lines: the base's digest, the result's digest, and the base's file name
 *     for each window of the result: 'T' (tokens) or 'B' (plain bytes), its runs, and a u32 0
 *
 * A run is a u32 size and a u64 offset from which to copy in the base's windows. If the offset is
 * UINT64_MAX, the run's bytes follow instead.
 *
 * Numbers are little-endian. Blocking.
 */
#ifndef WHERRY_CLI_MACHINE_BUNDLE_DELTA_H
#define WHERRY_CLI_MACHINE_BUNDLE_DELTA_H

struct err;

enum {
    /* A delta copies at most this many times the size of its base from the base. Any further data
     * is stored in the delta itself. */
    BUNDLE_COPIES_MAX = 32,
};

/* Return true if the file @fd is a delta bundle of any format version. */
bool bundle_delta_detect(int fd);

/* Write to @out_fd the delta that turns the bundle at the path @base into the full bundle
 * @whole_fd. */
int bundle_delta_write(int whole_fd, const char *base, int out_fd, struct err *err);

/* Rebuild the full bundle from the delta at @path, as an unlinked file in @folder. The caller
 * closes *@ret_fd. If @base is NULL, the base is looked for beside @path. Returns ERR_NOTFOUND if
 * the base is missing, ERR_CONFLICT if it is the wrong file, and ERR_CORRUPT if the result has the
 * wrong digest. Returns ERR_TOOBIG, before writing anything, if the delta copies more than
 * BUNDLE_COPIES_MAX allows. */
int bundle_delta_apply(const char *path, const char *base, const char *folder, int *ret_fd,
                       struct err *err);

/* Create an unlinked temporary file in @folder. The caller closes *@ret_fd. */
int bundle_delta_nameless_file(const char *folder, int *ret_fd, struct err *err);

#endif
