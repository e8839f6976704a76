/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/container/mounts/subpath.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/fs/fileset.h"
#include "base/reason.h"
#include "runtime/bundle/container_record.h"
#include "runtime/bundle/container_spec.h"
#include "runtime/common/internal.h"
#include "runtime/container/container.h"
#include "runtime/shim/beneath.h"
#include "runtime/shim/protocol.h"

/* The directory @depth levels below @dir/@top that @source is inside of, or NULL. */
static char *base_in(const char *source, const char *dir, const char *top, int depth)
{
    cleanup_free char *prefix = str_printf("%s/%s/", dir, top);
    if (!str_starts(source, prefix))
        return NULL;
    const char *end = source + strlen(prefix) - 1;
    for (int i = 0; i < depth && end; i++)
        end = strchr(end + 1, '/');
    return end ? str_printf("%.*s", (int)(end - source), source) : NULL;
}

char *subpath_mount_note(const struct runtime *rt, const char *name)
{
    return str_printf("%s/volume-mounts/%s", rt->run_dir, name);
}

static void find_mounted_volume(const struct runtime *rt, struct container_mount *mount)
{
    cleanup_free char *inside = str_printf("%s/", mount->source);
    cleanup_free char *volume = base_in(inside, rt->data_dir, "volumes", 1);
    cleanup_free char *note = volume ? subpath_mount_note(rt, strrchr(volume, '/') + 1) : NULL;
    mount->base_mounted = note && file_exists(note);
    if (mount->base_mounted) {
        free(mount->base);
        mount->base = steal(&volume);
    }
}

void subpath_find_bases(const struct runtime *rt, struct container_spec *spec)
{
    const struct {
        const char *dir, *top;
        int depth;
    } places[] = {
        {rt->data_dir, "volumes", 1},    /* NAME */
        {rt->data_dir, "files", 2},      /* KEY.VERSION/data */
        {rt->data_dir, "containers", 3}, /* ID/temp/scratch-NAME */
        {rt->run_dir, "scratch", 2},     /* ID/scratch-NAME */
    };
    for (size_t i = 0; i < spec->mounts_n; i++) {
        struct container_mount *m = &spec->mounts[i];
        find_mounted_volume(rt, m);
        for (size_t k = 0; k < ARRAY_SIZE(places) && !*str_or_empty(m->base); k++) {
            free(m->base);
            m->base = base_in(m->source, places[k].dir, places[k].top, places[k].depth);
        }
    }
}

void subpath_keep_hierarchy(const char *hidden, struct container_spec *spec)
{
    for (size_t i = 0; hidden && i < spec->mounts_n; i++) {
        struct container_mount *m = &spec->mounts[i];
        const bool is_inside = fileset_below(m->source, hidden);
        const bool is_above = fileset_below(m->source, "/sys") && str_starts(hidden, m->source);
        if (*str_or_empty(m->base) || !(is_inside || is_above))
            continue;
        free(m->base);
        m->base = str_copy(is_inside ? hidden : m->source);
    }
}

/* The rest of its source after its base, as a relative path. */
static char *subpath_of(const struct container_mount *mount)
{
    return str_printf("./%s", mount->source + strlen(mount->base));
}

int subpath_open(const struct container_mount *mount, struct err *err)
{
    const bool has_base = *str_or_empty(mount->base);
    cleanup_free char *subpath = has_base ? subpath_of(mount) : NULL;
    const int fd = has_base ? beneath_open(mount->base, mount->base_mounted, subpath)
                            : open(mount->source, O_PATH | O_CLOEXEC);
    if (fd < 0 && mount->base_mounted && errno == ENOMEDIUM)
        return err_set_reason(err, ERR_UNAVAILABLE, REASON_STORAGE_MISSING,
                              strrchr(mount->base, '/') + 1,
                              "the volume at %.150s is no longer mounted", mount->base);
    if (fd < 0 && errno == EXDEV)
        return err_set(err, ERR_DENIED,
                       "the subpath for %.100s is a symbolic link that leads out of its volume; "
                       "remove the link",
                       mount->target);
    return fd < 0 ? err_errno(err, errno, "mount source %s", mount->source) : fd;
}

int subpath_set_source(const struct runtime *rt, const char *id, const char *target,
                       const char *source, struct err *err)
{
    cleanup_record struct container_record record = {0};
    cleanup_of(container_spec) struct container_spec found = {0};
    int rv = container_record_load(rt, id, &record, err);
    if (rv < 0)
        return rv;
    record_copy(&container_spec_type, &record.spec, &found);
    subpath_find_bases(rt, &found);
    for (size_t i = 0; i < found.mounts_n; i++) {
        const struct container_mount *m = &found.mounts[i];
        if (!str_equal(m->target, target) || str_equal(m->source, source) ||
            !*str_or_empty(m->base) || !fileset_below(source, m->base))
            continue;
        free(record.spec.mounts[i].source);
        record.spec.mounts[i].source = str_copy(source);
        cleanup_free char *path = container_file_path(rt, id, "spec.json");
        return container_record_save(path, &record.spec, record.image_digest, err);
    }
    return 0;
}

int subpath_write_list(const struct container_spec *spec, const char *state_dir, struct err *err)
{
    cleanup_free char *path = str_printf("%s/" SHIM_FILE_SUBPATHS, state_dir);
    cleanup_buf struct buf list = BUF_INIT;
    /* A user namespace's tree has all mounts in it already (userns.h). */
    for (size_t i = 0; i < spec->mounts_n && !options_have_userns(&spec->options); i++) {
        const struct container_mount *m = &spec->mounts[i];
        if (!*str_or_empty(m->base))
            continue;
        cleanup_free char *point = str_printf("%s/" SHIM_SUBPATH "%zu", state_dir, i);
        cleanup_free char *subpath = subpath_of(m);
        if (m->base_mounted)
            buf_putc(&list, SHIM_MOUNT_POINT);
        buf_append(&list, m->base, strlen(m->base) + 1);
        buf_append(&list, subpath, strlen(subpath) + 1);
        buf_append(&list, point, strlen(point) + 1);
    }
    if (list.len > 0)
        return file_write_fast(path, list.data, list.len, 0600, err);
    return unlink(path) < 0 && errno != ENOENT ? err_errno(err, errno, "remove %s", path) : 0;
}
