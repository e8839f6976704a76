/* SPDX-License-Identifier: Apache-2.0 */
/*
 * filter_verdict - what a filter decides about an entry of a directory tree.
 */
#ifndef WHERRY_BASE_FS_FILTER_VERDICT_H
#define WHERRY_BASE_FS_FILTER_VERDICT_H

enum files_choice {
    FILES_TAKE,
    FILES_SKIP,
    FILES_EMPTY,     /* a folder without its content */
    FILES_IF_NEEDED, /* a folder only if something in it is taken */
    FILES_MOUNTED,   /* a file that is taken, and that a container mounts by itself */
};

#endif
