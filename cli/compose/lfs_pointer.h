/* SPDX-License-Identifier: Apache-2.0 */
/* lfs_pointer - report a file that holds only a Git LFS pointer instead of its content. */
#ifndef WHERRY_CLI_COMPOSE_LFS_POINTER_H
#define WHERRY_CLI_COMPOSE_LFS_POINTER_H

enum {
    LFS_POINTER_MIN = 120, /* bytes */
    LFS_POINTER_MAX = 150,
};

struct buf;
struct compose_project;

/* If @text, the content of the file @path, is a pointer, add a finding of severity DEPLOY_DANGEROUS
 * to @project and return its message, which the caller shows. Otherwise return NULL. @what names
 * the user of the file in the message, such as "config site". */
const char *lfs_pointer_report(struct compose_project *project, const struct buf *text,
                               const char *what, const char *path);

#endif
