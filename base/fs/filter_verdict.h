/* SPDX-License-Identifier: Apache-2.0 */
/*
 * filter_verdict - what a filter decides about an entry of a directory tree.
 */
#ifndef WHERRY_BASE_FS_FILTER_VERDICT_H
#define WHERRY_BASE_FS_FILTER_VERDICT_H

enum files_choice {
    FILES_TAKE,
    FILES_SKIP,
    FILES_EMPTY,     /* take the folder, but not its content */
    FILES_IF_NEEDED, /* take the folder only if something in it is taken */
    FILES_MOUNTED,   /* take the file, and note that a container bind-mounts this single file */
};

#endif
