/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/api/stored_project.h"

#include "base/base.h"

size_t stored_project_directory_len(const struct stored_project *project)
{
    const char *path = project->files[0].path;
    return (size_t)(strrchr(path, '/') + 1 - path);
}

const char *stored_file_name(const struct stored_project *project, const struct stored_file *file)
{
    size_t len = stored_project_directory_len(project);
    return strncmp(file->path, project->files[0].path, len) == 0 ? file->path + len : file->path;
}

int stored_project_decode(const void *data, size_t len, struct stored_project *ret, struct err *err)
{
    cleanup_of(stored_project) struct stored_project project = {0};
    if (record_decode(&stored_project_type, data, len, false, &project, err) < 0)
        return err_wrap(err, "the stored files are damaged: deploy the stack again");
    if (project.too_large)
        return err_set(
            err, ERR_TOOBIG,
            "the stack's Compose files, env files, configs and secrets are too large to store "
            "(limit %d KiB in total)",
            STORED_PROJECT_MAX >> 10);
    bool valid =
        project.files_n > 0 ? project.files[0].kind == STORED_NAMED : project.pasted.len > 0;
    for (size_t i = 0; i < project.files_n; i++)
        valid &= *str_or_empty(project.files[i].path) == '/';
    for (size_t i = 0; i < project.variables_n; i++)
        valid &= project.variables[i].key != NULL;
    if (!valid)
        return err_set(err, ERR_CORRUPT, "the stored files are damaged: deploy the stack again");
    *ret = project;
    project = (struct stored_project){0};
    return 0;
}
