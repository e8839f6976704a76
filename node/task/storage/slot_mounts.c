/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/storage/slot_mounts.h"

#include "base/base.h"
#include "base/container/system_mount.h"
#include "base/fs/file.h"
#include "base/log.h"
#include "base/reason.h"
#include "runtime/bundle/container_record.h"
#include "runtime/container/container.h"
#include "runtime/image/image.h"
#include "runtime/volume/volume.h"
#include "runtime/volume/volume_adopt.h"
#include "store/storage/host_path.h"

enum {
    IMAGE_VOLUMES_MAX = 64,
    OWN_FIRST = 1000, /* "t42-1000": above the numbers of a spec's own mounts */
    NOTE_BYTES_MAX = 256,
};

#define NOTE_FILE "slot"

struct slot_owner slot_owner_of(const struct task *task, const struct spec *spec)
{
    struct slot_owner owner = {0};
    if (mode_is_job(spec->mode) || spec_is_standalone(spec))
        return owner;
    owner.kept = true;
    owner.fresh = spec->lifecycle.fresh_volumes;
    str_fill(owner.stack, sizeof(owner.stack), str_or_empty(task->stack));
    str_fill(owner.service, sizeof(owner.service), str_or_empty(task->service));
    owner.slot = mode_is_global(spec->mode) ? 0 : task->slot;
    owner.generation = task->volume_generation;
    return owner;
}

char *slot_owner_volume(const struct slot_owner *owner, const char *target)
{
    return slot_volume_name(owner->stack, owner->service, owner->slot, owner->generation, target);
}

static char *own_volume(const char *id, size_t i)
{
    return str_printf("%s-%zu", id, OWN_FIRST + i);
}

/* --- the VOLUMEs of an image ------------------------------------------------------------------ */

/* The clean @path, or "" if no volume can be there: the root, and a path with "..". */
static char *volume_target(const char *path)
{
    char *clean = host_path_clean(path);
    if (str_equal(clean, "/") || strstr(clean, "/../") || str_ends(clean, "/.."))
        *clean = '\0';
    return clean;
}

static bool covers(const char *mounted, const char *target)
{
    cleanup_free char *path = volume_target(mounted);
    size_t len = strlen(path);
    return len > 0 && str_starts(target, path) && (target[len] == '\0' || target[len] == '/');
}

static bool is_covered(const struct container_spec *spec, const char *target)
{
    bool covered = false;
    for (size_t i = 0; i < spec->mounts_n; i++)
        covered |= covers(spec->mounts[i].target, target);
    for (size_t i = 0; i < spec->options.tmpfs_n; i++)
        covered |= covers(spec->options.tmpfs[i].target, target);
    return covered;
}

/* A directory comes after those below it. */
static int compare_targets(const void *a, const void *b)
{
    return strcmp(*(char *const *)b, *(char *const *)a);
}

/* Fill @ret_bare with the VOLUMEs of image @ref that nothing in @spec covers. */
static int find_bare(struct runtime *rt, const char *ref, const struct container_spec *spec,
                     struct slot_copy *ret_bare, struct err *err)
{
    struct image image = {0};
    int rv = image_find(rt, ref, &image, err);
    for (char **path = image.volumes; rv == 0 && path && *path; path++) {
        cleanup_free char *target = volume_target(*path);
        if (!*target || mount_target_is_system(target) || is_covered(spec, target) ||
            slot_copy_has(ret_bare, target))
            continue;
        if (ret_bare->targets_n == IMAGE_VOLUMES_MAX)
            break;
        LIST_ADD(ret_bare->targets) = steal(&target);
    }
    if (ret_bare->targets_n > 1)
        qsort(ret_bare->targets, ret_bare->targets_n, sizeof(char *), compare_targets);
    image_release(&image);
    return rv;
}

int slot_mounts_add(struct runtime *rt, const struct slot_owner *owner, struct container_spec *spec,
                    struct err *err)
{
    cleanup_of(slot_copy) struct slot_copy bare = {0};
    int rv = find_bare(rt, spec->image, spec, &bare, err);
    if (rv < 0)
        return rv;
    size_t first = spec->mounts_n;
    spec->mounts = mem_resize(spec->mounts, first + bare.targets_n + 1, sizeof(*spec->mounts));
    for (size_t i = bare.targets_n; i-- > 0;)
        spec->mounts[spec->mounts_n++] =
            (struct container_mount){.target = str_copy(bare.targets[i]), .fill = true};
    for (size_t i = owner->kept ? 0 : first; i < spec->mounts_n; i++) {
        struct container_mount *mount = &spec->mounts[i];
        if (*str_or_empty(mount->source))
            continue;
        cleanup_free char *target = volume_target(mount->target);
        const bool kept = owner->kept && (i < first || !owner->fresh);
        cleanup_free char *name =
            kept ? slot_owner_volume(owner, target) : own_volume(spec->id, i - first);
        free(mount->source);
        mount->source = volume_folder(rt, name);
    }
    return 0;
}

/* --- what a container has --------------------------------------------------------------------- */

/* What follows the volumes' directory in the source of @mount; "" if it is elsewhere. */
static const char *volume_of(struct runtime *rt, const struct container_mount *mount)
{
    cleanup_free char *parent = volume_folder(rt, "");
    const char *source = str_or_empty(mount->source);
    return str_starts(source, parent) ? source + strlen(parent) : "";
}

static bool is_named_after(const char *volume, const char *id)
{
    const char *rest = str_starts(volume, id) ? volume + strlen(id) : "";
    size_t digits = *rest == '-' ? strspn(rest + 1, "0123456789") : 0;
    return digits > 0 && (rest[1 + digits] == '\0' || rest[1 + digits] == '/');
}

/* True for a volume that container @id has for an anonymous mount of its spec. */
static bool is_anonymous_of(const char *volume, const char *id)
{
    return is_named_after(volume, id) && strtoll(volume + strlen(id) + 1, NULL, 10) < OWN_FIRST;
}

/* True when @mount is in the slot volume that is known by @target, of any generation. */
static bool mounts_target(struct runtime *rt, const struct slot_owner *owner,
                          const struct container_mount *mount, const char *target)
{
    cleanup_free char *name =
        slot_volume_name(owner->stack, owner->service, owner->slot, 0, target);
    return owner->kept && str_starts(volume_of(rt, mount), name);
}

/* A per-replica volume does not count, because it is not known by its path (replica_volumes.h). */
static bool is_slot_mount(struct runtime *rt, const struct slot_owner *owner,
                          const struct container_mount *mount)
{
    cleanup_free char *target = volume_target(mount->target);
    return mounts_target(rt, owner, mount, target);
}

static bool is_replica_mount(struct runtime *rt, const struct slot_owner *owner,
                             const struct stateful *volumes, const struct container_mount *mount)
{
    for (size_t i = 0; volumes && i < volumes->volumes_n; i++)
        if (mounts_target(rt, owner, mount, volumes->volumes[i]))
            return true;
    return false;
}

int slot_mounts_read(struct runtime *rt, const struct slot_owner *owner, const char *id,
                     struct slot_mounts *ret_mounts, struct err *err)
{
    cleanup_record struct container_record record = {0};
    cleanup_of(slot_copy) struct slot_copy bare = {0};
    int rv = container_record_load(rt, id, &record, err);
    if (rv == 0 && owner->kept)
        rv = find_bare(rt, record.image_digest, &record.spec, &bare, err);
    if (rv < 0)
        return rv;
    struct slot_mounts mounts = {.legacy = bare.targets_n > 0};
    for (size_t i = 0; i < bare.targets_n; i++)
        LIST_ADD(mounts.targets) = str_copy(bare.targets[i]);
    for (size_t i = 0; i < record.spec.mounts_n; i++) {
        const struct container_mount *mount = &record.spec.mounts[i];
        const bool legacy = owner->kept && is_anonymous_of(volume_of(rt, mount), id);
        mounts.has_own |= !legacy && is_named_after(volume_of(rt, mount), id);
        mounts.legacy |= legacy;
        if (legacy || is_slot_mount(rt, owner, mount))
            LIST_ADD(mounts.targets) = volume_target(mount->target);
    }
    *ret_mounts = mounts;
    return 0;
}

void slot_mounts_release(struct slot_mounts *mounts)
{
    for (size_t i = 0; i < mounts->targets_n; i++)
        free(mounts->targets[i]);
    free(mounts->targets);
    *mounts = (struct slot_mounts){0};
}

/* --- legacy containers ------------------------------------------------------------------------ */

static bool read_note(struct runtime *rt, const char *id, struct slot_owner *ret_owner)
{
    cleanup_free char *path = container_file_path(rt, id, NOTE_FILE);
    cleanup_buf struct buf text = BUF_INIT;
    if (file_read(path, NOTE_BYTES_MAX, &text, NULL) < 0)
        return false;
    char *rest = text.data;
    const char *stack = strsep(&rest, "."), *service = strsep(&rest, ".");
    if (!rest)
        return false;
    *ret_owner = (struct slot_owner){.kept = true, .slot = strtoll(rest, NULL, 10)};
    str_fill(ret_owner->stack, sizeof(ret_owner->stack), stack);
    str_fill(ret_owner->service, sizeof(ret_owner->service), service);
    return true;
}

int slot_mounts_note(struct runtime *rt, const struct slot_owner *owner, const char *id,
                     struct err *err)
{
    cleanup_free char *path = container_file_path(rt, id, NOTE_FILE);
    cleanup_free char *text =
        str_printf("%s.%s.%" PRId64 "\n", owner->stack, owner->service, owner->slot);
    return file_exists(path) ? 0 : file_write(path, text, strlen(text), 0600, err);
}

static int rescue(struct runtime *rt, const struct slot_owner *owner, const char *id,
                  const struct container_spec *spec, const struct slot_copy *bare, struct err *err)
{
    int rv = container_kill(rt, id, err);
    for (size_t i = 0; i < bare->targets_n && rv == 0; i++) {
        cleanup_free char *name =
            owner->kept ? slot_owner_volume(owner, bare->targets[i]) : own_volume(id, i);
        cleanup_free char *path = NULL;
        rv = volume_adopt_layer(rt, id, bare->targets[i], name, err);
        if (rv == 0 && owner->kept)
            rv = volume_ensure(rt, name, &path, err);
    }
    for (size_t i = 0; i < spec->mounts_n && rv == 0 && owner->kept; i++) {
        const struct container_mount *mount = &spec->mounts[i];
        cleanup_free char *target = volume_target(mount->target);
        cleanup_free char *name = slot_owner_volume(owner, target);
        if (is_anonymous_of(volume_of(rt, mount), id))
            rv = volume_adopt_directory(rt, mount->source, name, err);
    }
    return rv < 0 ? err_wrap(err, "move its data into a volume") : 0;
}

int slot_mounts_rescue(struct runtime *rt, const struct slot_owner *owner, const char *id,
                       struct err *err)
{
    cleanup_record struct container_record record = {0};
    cleanup_of(slot_copy) struct slot_copy bare = {0};
    struct slot_owner noted = {0};
    struct err why = {0};
    if (!owner)
        read_note(rt, id, &noted);
    owner = owner ? owner : &noted;
    int rv = container_record_load(rt, id, &record, &why);
    if (rv == 0)
        rv = find_bare(rt, record.image_digest, &record.spec, &bare, &why);
    /* Waiting would not bring back a record or an image that is gone. */
    if (rv == ERR_CORRUPT)
        log_warn("node", "cannot tell which volumes %s has: %s", id, why.msg);
    else if (rv < 0 && rv != ERR_NOTFOUND)
        return err_set_from(err, &why, rv, "%s", why.msg);
    bool legacy = bare.targets_n > 0;
    for (size_t i = 0; i < record.spec.mounts_n; i++)
        legacy |= is_anonymous_of(volume_of(rt, &record.spec.mounts[i]), id);
    if (!legacy)
        return 0;
    /* The note only helps after a crash; a full disk must not keep the data from being renamed. */
    if (owner->kept)
        slot_mounts_note(rt, owner, id, &why);
    return rescue(rt, owner, id, &record.spec, &bare, err);
}

/* --- before a start, and after the end -------------------------------------------------------- */

static bool is_in_the_way(struct runtime *rt, const struct slot_owner *owner,
                          const struct stateful *volumes, const char *other)
{
    cleanup_record struct container_record record = {0};
    struct slot_owner noted;
    struct container_state state;
    if (read_note(rt, other, &noted) && noted.slot == owner->slot &&
        str_equal(noted.stack, owner->stack) && str_equal(noted.service, owner->service))
        return true;
    if (container_record_load(rt, other, &record, NULL) < 0)
        return false;
    bool writes = false;
    const char *netns = str_or_empty(record.spec.netns); /* named after its owner */
    const bool is_companion = *netns && !str_equal(basename(netns), other);
    for (size_t i = 0; i < record.spec.mounts_n; i++) {
        const struct container_mount *mount = &record.spec.mounts[i];
        writes |=
            !mount->read_only && (is_slot_mount(rt, owner, mount) ||
                                  (!is_companion && is_replica_mount(rt, owner, volumes, mount)));
    }
    return writes && container_state(rt, other, &state, NULL) == 0 &&
           state.status == CONTAINER_RUNNING;
}

/* The agents know of each other, but not of containers without a task. */
int slot_mounts_check_alone(struct runtime *rt, const struct slot_owner *owner,
                            const struct stateful *volumes, const char *id, struct err *err)
{
    char **ids = NULL;
    int rv = container_list(rt, &ids, err);
    for (char **other = ids; rv == 0 && *other; other++)
        if (!str_equal(*other, id) && is_in_the_way(rt, owner, volumes, *other))
            rv = err_set_reason(err, ERR_BUSY, REASON_IN_USE, *other,
                                "the task's volumes are still in use by container %s", *other);
    image_strings_free(ids);
    return rv;
}

int slot_mounts_prepare(struct runtime *rt, const struct slot_owner *owner, const char *id,
                        struct err *err)
{
    cleanup_record struct container_record record = {0};
    const struct container_spec *spec = &record.spec;
    if (container_record_load(rt, id, &record, err) < 0)
        return err_set(err, ERR_IO, "cannot read the stored settings of container %s", id);
    int rv = owner->kept ? slot_mounts_check_alone(rt, owner, NULL, id, err) : 0;
    for (size_t i = 0; i < spec->mounts_n && rv == 0; i++) {
        const struct container_mount *mount = &spec->mounts[i];
        const char *name = volume_of(rt, mount);
        cleanup_free char *path = NULL;
        const bool is_own =
            owner->kept && slot_volume_slot(name, owner->stack, owner->service) == owner->slot;
        if ((!is_own && !is_named_after(name, id)) || strchr(name, '/'))
            continue;
        rv = volume_ensure(rt, name, &path, err);
        if (rv == 0 && mount->fill && options_have_userns(&spec->options))
            rv = volume_fill_from(rt, id, mount->target, path, err);
    }
    return rv;
}

int slot_mounts_remove_own(struct runtime *rt, const char *id, struct err *err)
{
    for (size_t i = 0;; i++) {
        cleanup_free char *name = own_volume(id, i);
        cleanup_free char *path = volume_folder(rt, name);
        if (!file_exists(path))
            return 0;
        if (volume_remove(rt, name, err) < 0)
            return err->code;
    }
}
