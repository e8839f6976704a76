/* SPDX-License-Identifier: Apache-2.0 */
/* path_normalize - resolve "." and ".." in paths that users write, such as "$PWD/../data". Pure. */
#ifndef WHERRY_BASE_FS_PATH_NORMALIZE_H
#define WHERRY_BASE_FS_PATH_NORMALIZE_H

/* Resolve "." and ".." in @path, in place and by the text alone, as Docker does; ".." stops at the
 * root. A path that has neither, is relative or is NULL stays as it is. Returns @path. */
char *path_normalize(char *path);

#endif
