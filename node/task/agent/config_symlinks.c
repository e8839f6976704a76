/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/agent/config_symlinks.h"

#include "base/base.h"
#include "base/digest.h"
#include "base/fs/fileset.h"
#include "runtime/bundle/container_spec.h"
#include "runtime/container/mounts/scratch.h"
#include "store/model.h"
#include "store/secret/secret_variable.h"
#include "store/spec/pre_start.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

/* The kubelet names it after the time. The files of a task never change, so one name is enough. */
#define VERSION_DIR "..1970_01_01_00_00_00.000000000"

/* No other mount shares the directory, because each may have other files. Names that users choose
 * have no '+'. */
static char *directory_name(int64_t step, const struct scratch_mount *scratch)
{
    unsigned char digest[DIGEST_BYTES];
    char hex[DIGEST_HEX + 1];
    digest_of(scratch->target, strlen(scratch->target), digest);
    hex_encode(digest, sizeof(digest), hex);
    return str_printf("%" PRId64 "+%s", step, hex);
}

/* True if the mount at @target lies inside @scratch, and has the file @path. */
static bool lies_between(const struct scratch_mount *scratch, const char *target, const char *path)
{
    return strlen(target) > strlen(scratch->target) && fileset_below(path, target);
}

/* The path of config or secret number @i inside @scratch, or NULL if it is mounted elsewhere. */
static const char *path_inside(const struct spec *spec, int64_t step,
                               const struct scratch_mount *scratch, size_t i)
{
    const struct content_ref *ref =
        i < spec->configs_n ? &spec->configs[i] : &spec->secrets[i - spec->configs_n];
    if (content_ref_is_variable(ref) || !pre_start_has_content(spec, step, ref))
        return NULL;
    for (size_t k = 0; k < spec->scratch_n; k++) {
        const struct scratch_mount *other = &spec->scratch[k];
        if (lies_between(scratch, other->target, ref->target) &&
            pre_start_has(spec, step, other->step, other->target))
            return NULL;
    }
    for (size_t k = 0; k < spec->mounts_n; k++) {
        const struct mount_spec *other = &spec->mounts[k];
        if (lies_between(scratch, other->target, ref->target) &&
            pre_start_has(spec, step, other->step, other->target))
            return NULL;
    }
    const char *rest = fileset_below(ref->target, scratch->target);
    return rest && *rest ? rest : NULL;
}

void config_symlinks_add_mount(const struct runtime *rt, const char *id, const struct spec *spec,
                               int64_t step, const struct scratch_mount *scratch,
                               struct container_spec *to)
{
    cleanup_free char *name = directory_name(step, scratch);
    for (size_t i = 0; i < spec->configs_n + spec->secrets_n; i++) {
        const char *path = path_inside(spec, step, scratch, i);
        for (size_t k = 0; path && k < to->mounts_n; k++)
            if (str_equal(fileset_below(to->mounts[k].target, scratch->target), path)) {
                free(to->mounts[k].target);
                to->mounts[k].target = str_printf("%s/" VERSION_DIR "/%s", scratch->target, path);
            }
    }
    LIST_ADD(to->mounts) = (struct container_mount){.source = scratch_path(rt, id, name, false),
                                                    .target = str_copy(scratch->target),
                                                    .read_only = true};
}

static int make_link(int dir_fd, const char *name, const char *to, struct err *err)
{
    return symlinkat(to, dir_fd, name) < 0 && errno != EEXIST
               ? err_errno(err, errno, "create the link %.100s", name)
               : 0;
}

int config_symlinks_create(const struct runtime *rt, const char *id, const struct spec *spec,
                           int64_t step, const struct scratch_mount *scratch, struct err *err)
{
    cleanup_free char *name = directory_name(step, scratch);
    cleanup_free char *dir = scratch_path(rt, id, name, false);
    if (scratch_ensure(rt, id, name, false, 0, err) < 0)
        return err->code;
    cleanup_close int fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    /* The daemon's umask must not hide them from the container's user. */
    if (fd < 0 || fchmod(fd, 0755) < 0 || (mkdirat(fd, VERSION_DIR, 0755) < 0 && errno != EEXIST) ||
        fchmodat(fd, VERSION_DIR, 0755, 0) < 0)
        return err_errno(err, errno, "prepare %s", dir);
    int rv = make_link(fd, "..data", VERSION_DIR, err);
    for (size_t i = 0; i < spec->configs_n + spec->secrets_n && rv == 0; i++) {
        const char *path = path_inside(spec, step, scratch, i);
        if (!path)
            continue;
        cleanup_free char *first = str_printf("%.*s", (int)strcspn(path, "/"), path);
        cleanup_free char *to = str_printf("..data/%s", first);
        rv = make_link(fd, first, to, err);
    }
    return rv;
}
