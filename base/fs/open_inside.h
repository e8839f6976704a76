/* SPDX-License-Identifier: Apache-2.0 */
/*
 * open_inside - open a path in an untrusted tree, whose links must not lead out of it.
 */
#ifndef WHERRY_BASE_FS_OPEN_INSIDE_H
#define WHERRY_BASE_FS_OPEN_INSIDE_H

struct open_how;

/* Call openat2(2), and return the descriptor or -1 with errno set. Use it wherever RESOLVE_BENEATH
 * or RESOLVE_IN_ROOT may meet "..", also in a link: a rename or mount anywhere on the machine makes
 * such a call fail with EAGAIN, and this function then retries. */
int open_resolved(int top, const char *path, const struct open_how *how);

/* Open @path with @flags as if the directory @top were the root. Returns the descriptor, or -1 with
 * errno set. */
int open_inside(int top, const char *path, int flags);

#endif
