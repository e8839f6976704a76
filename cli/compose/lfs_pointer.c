/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/compose/lfs_pointer.h"

#include "base/base.h"
#include "base/reason.h"
#include "cli/compose/compose.h"

#define LFS_MAGIC "version https://git-lfs.github.com/spec/"

const char *lfs_pointer_report(struct compose_project *project, const struct buf *text,
                               const char *what, const char *path)
{
    if (text->len < LFS_POINTER_MIN || text->len > LFS_POINTER_MAX ||
        !str_starts(text->data, LFS_MAGIC))
        return NULL;
    char *message = str_printf("%.60s would get only the Git LFS pointer of %.80s; commit the "
                               "file without LFS, or leave it out",
                               what, path);
    LIST_ADD(project->read.findings) =
        (struct deploy_finding){.level = DEPLOY_DANGEROUS,
                                .reason = str_copy(reason_name(REASON_LFS_POINTER)),
                                .object = str_copy(project->name),
                                .message = message};
    return message;
}
