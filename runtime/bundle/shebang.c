/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/bundle/shebang.h"

#include "base/base.h"
#include "base/fs/fileset.h"
#include "base/fs/open_inside.h"
#include "base/fs/path_normalize.h"
#include "base/reason.h"
#include "runtime/bundle/bundle_parts.h"
#include "runtime/bundle/container_spec.h"

#include <fcntl.h>
#include <limits.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    HEAD_BYTES = 256, /* as many as the kernel reads, see execve(2) */
    INIT_ARGS = 3,    /* that bundle_args() puts before the program */
};

/* The files of a container that has not started, so its mounts are not in place. */
struct script_view {
    const struct container_spec *spec;
    int root_fd;
    const char *cwd, *search_path;
};

/* Where @path leads in the root, as a new string; NULL if nothing is there. */
static char *real_path(const struct script_view *v, const char *path)
{
    cleanup_close int fd = open_inside(v->root_fd, path, O_PATH | O_CLOEXEC);
    cleanup_free char *link = str_printf("/proc/self/fd/%d", fd);
    char real[PATH_MAX];
    const ssize_t n = fd < 0 ? -1 : readlink(link, real, sizeof(real));
    return n < 0 ? NULL : str_printf("%.*s", (int)n, real);
}

/* True if a mount hides the root's file at @path, also by way of links. */
static bool is_hidden(const struct script_view *v, const char *path)
{
    cleanup_free char *file = real_path(v, path);
    for (size_t i = 0; file && i < v->spec->mounts_n; i++) {
        cleanup_free char *target = real_path(v, v->spec->mounts[i].target);
        if (target && fileset_below(file, target))
            return true;
    }
    return false;
}

/* The innermost mount that has @path, or NULL. */
static const struct container_mount *mount_with(const struct script_view *v, const char *path)
{
    const struct container_mount *found = NULL;
    for (size_t i = 0; i < v->spec->mounts_n; i++) {
        const struct container_mount *m = &v->spec->mounts[i];
        if (fileset_below(path, m->target) && (!found || strlen(m->target) > strlen(found->target)))
            found = m;
    }
    return found;
}

/* An O_PATH descriptor of the container's @path, or -1. No link leads out of a mount's source. */
static int open_in_view(const struct script_view *v, const char *path)
{
    const struct container_mount *m = mount_with(v, path);
    if (!m)
        return open_inside(v->root_fd, path, O_PATH | O_CLOEXEC);
    const char *top = *str_or_empty(m->base) ? m->base : m->source;
    cleanup_free char *rest = str_printf("%s%s", m->source + strlen(top), path + strlen(m->target));
    cleanup_close int top_fd = open(top, O_PATH | O_CLOEXEC);
    if (top_fd < 0)
        return -1;
    return *rest ? open_inside(top_fd, rest, O_PATH | O_CLOEXEC)
                 : fcntl(top_fd, F_DUPFD_CLOEXEC, 0);
}

/* Look for the executable file @name as execvp(3) does. Returns an O_PATH descriptor, and its path
 * as a new string; or -1. */
static int find_program(const struct script_view *v, const char *name, char **ret_path)
{
    cleanup_free char *directories = str_copy(strchr(name, '/') ? "" : v->search_path);
    for (char *rest = directories, *directory; (directory = strsep(&rest, ":"));) {
        cleanup_free char *path =
            path_normalize(*name == '/'        ? str_copy(name)
                           : *directory == '/' ? str_printf("%s/%s", directory, name)
                                               : str_printf("%s/./%s/%s", v->cwd, directory, name));
        const int fd = open_in_view(v, path);
        struct stat st;
        if (fd >= 0 && fstat(fd, &st) == 0 && S_ISREG(st.st_mode) && (st.st_mode & 0111)) {
            *ret_path = steal(&path);
            return fd;
        }
        if (fd >= 0)
            close(fd);
    }
    return -1;
}

/* The name of the interpreter that the first line of @head asks for, directly or through env, if it
 * ends in a carriage return; else NULL. An option may end in one, as in "#!/usr/bin/perl -w". */
static const char *broken_interpreter(char *head)
{
    char *rest;
    if (!str_starts(head, "#!") || !strchr(head, '\n'))
        return NULL;
    *strchr(head, '\n') = '\0';
    const char *name = strtok_r(head + strlen("#!"), " \t", &rest);
    if (name && str_ends(name, "/env"))
        name = strtok_r(NULL, " \t", &rest);
    return name && *name != '-' && str_ends(name, "\r") ? name : NULL;
}

static const char *search_path_of(const json_t *process)
{
    const json_t *env = json_object_get(process, "env");
    for (size_t i = 0; i < json_array_size(env); i++) {
        const char *entry = str_or_empty(json_string_value(json_array_get(env, i)));
        if (str_starts(entry, "PATH="))
            return entry + strlen("PATH=");
    }
    return "";
}

int shebang_check(const struct bundle *bundle, int root_fd, struct err *err)
{
    json_auto_t *process = bundle_process(bundle, bundle_args(bundle), 0);
    const struct script_view view = {.spec = bundle->spec,
                                     .root_fd = root_fd,
                                     .cwd = bundle_working_dir(bundle->spec, bundle->image),
                                     .search_path = search_path_of(process)};
    const char *program = json_string_value(json_array_get(
        json_object_get(process, "args"), bundle->spec->options.init == INIT_YES ? INIT_ARGS : 0));
    cleanup_free char *path = NULL, *interpreter_path = NULL;
    cleanup_close int place = program ? find_program(&view, program, &path) : -1;
    if (place < 0)
        return 0;
    char head[HEAD_BYTES + 1] = "";
    cleanup_free char *link = str_printf("/proc/self/fd/%d", place);
    cleanup_close int fd = open(link, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    const char *interpreter =
        fd >= 0 && read(fd, head, HEAD_BYTES) > 0 ? broken_interpreter(head) : NULL;
    if (!interpreter || (!mount_with(&view, path) && is_hidden(&view, path)))
        return 0;
    cleanup_close int exists = find_program(&view, interpreter, &interpreter_path);
    if (exists >= 0)
        return 0;
    return err_set_reason(err, ERR_FAILED, REASON_START_FAILED, NULL,
                          "the script %.100s has Windows line endings: its first line ends in a "
                          "carriage return (CR); save it with LF line endings",
                          path);
}
