/* SPDX-License-Identifier: Apache-2.0 */
/* Validates the init containers, scratch directories and mount owners of a spec. */
#include "store/spec/pre_start.h"

#include "base/base.h"
#include "base/container/option_syntax.h"
#include "store/model.h"
#include "store/model_internal.h"
#include "store/spec/docker_access.h"

enum {
    NAME_BYTES_MAX = 63,
    IMAGE_BYTES_MAX = 1024,
    ID_DIGITS_MAX = 9,
};

bool pod_name_is_valid(const char *name)
{
    static const char letters[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"
                                  "._-";
    size_t len = strlen(name);
    return len > 0 && len <= NAME_BYTES_MAX && strspn(name, letters) == len && name[0] != '.';
}

static bool is_id(const char *text)
{
    size_t len = strlen(str_or_empty(text));
    return len <= ID_DIGITS_MAX && strspn(str_or_empty(text), "0123456789") == len;
}

static bool is_step(const struct spec *spec, int64_t step)
{
    return step >= 0 && (uint64_t)step <= spec->pre_start_n;
}

static int check_mount(const struct spec *spec, const struct mount_spec *m, struct err *err)
{
    const char *target = str_or_empty(m->target);
    bool owns = *str_or_empty(m->uid) || *str_or_empty(m->gid) || m->mode != 0;
    if (!is_step(spec, m->step))
        return err_set(err, ERR_INVALID,
                       "volumes: %.100s refers to a pre_start step that does not exist", target);
    if (owns && m->kind != MOUNT_VOLUME)
        return err_set(err, ERR_INVALID,
                       "volumes: %.100s: uid, gid and mode can be set only for a volume", target);
    if (!is_id(m->uid) || !is_id(m->gid) || m->mode < 0 || m->mode > 07777)
        return err_set(err, ERR_INVALID,
                       "volumes: %.100s: uid and gid must be numeric, and mode at most 07777",
                       target);
    if (m->step != 0 && m->kind == MOUNT_VOLUME && !*str_or_empty(m->source) &&
        !*str_or_empty(m->per_replica))
        return err_set(err, ERR_INVALID,
                       "pre_start: %.100s is an anonymous volume, which no other container would "
                       "see; use a scratch directory",
                       target);
    if (m->step != 0 && mount_is_docker_socket(m))
        return err_set(err, ERR_INVALID,
                       "pre_start: a step cannot mount the Docker socket; mount it in the service");
    return 0;
}

static bool is_target_taken(const struct spec *spec, size_t index)
{
    const struct scratch_mount *s = &spec->scratch[index];
    bool taken = false;
    for (size_t i = 0; i < index; i++)
        taken |= spec->scratch[i].step == s->step && str_equal(spec->scratch[i].target, s->target);
    for (size_t i = 0; i < spec->mounts_n; i++)
        taken |= spec->mounts[i].step == s->step && str_equal(spec->mounts[i].target, s->target);
    for (size_t i = 0; i < spec->options.tmpfs_n && s->step == 0; i++)
        taken |= str_equal(spec->options.tmpfs[i].target, s->target);
    return taken;
}

static int check_scratch(const struct spec *spec, size_t index, struct err *err)
{
    const struct scratch_mount *s = &spec->scratch[index];
    const char *name = str_or_empty(s->name), *target = str_or_empty(s->target);
    cleanup_free char *subpath = str_printf("/%s", str_or_empty(s->subpath));
    if (!pod_name_is_valid(name))
        return err_set(err, ERR_INVALID,
                       "invalid name '%.64s': use up to 63 letters, digits, '.', '_' and '-'",
                       name);
    if (!option_ok(OPTION_PATH, target) || target[1] == '\0')
        return err_set(err, ERR_INVALID, "target '%.100s' must be %s, and cannot be /", target,
                       option_meant(OPTION_PATH));
    if (subpath[1] && (subpath[1] == '/' || !option_ok(OPTION_PATH, subpath)))
        return err_set(err, ERR_INVALID, "subpath '%.100s' must be a relative path without '..'",
                       subpath + 1);
    if (s->size_bytes < 0 || s->size_bytes > MEMORY_BYTES_MAX)
        return err_set(err, ERR_INVALID, "%s: the size is out of range", name);
    if (s->size_bytes && !s->memory)
        return err_set(err, ERR_INVALID, "%s: a size requires 'memory: true'", name);
    if (s->links && (!s->read_only || s->memory || subpath[1]))
        return err_set(err, ERR_INVALID,
                       "%s: 'links' requires 'read_only: true', and cannot be combined with "
                       "'memory' or 'subpath'",
                       name);
    if (!is_id(s->gid) || !is_step(spec, s->step))
        return err_set(err, ERR_INVALID,
                       "%s: gid must be a numeric group ID, and the mount must belong to the "
                       "service or one of its pre_start steps",
                       name);
    if (is_target_taken(spec, index))
        return err_set(err, ERR_INVALID, "duplicate mount point %.100s", target);
    for (size_t i = 0; i < index; i++)
        if (str_equal(spec->scratch[i].name, name) && spec->scratch[i].memory != s->memory)
            return err_set(err, ERR_INVALID,
                           "%s: 'memory: true' must be set on all mounts of this scratch "
                           "directory, or on none",
                           name);
    return 0;
}

static int check_step(const struct spec *spec, int64_t step, struct err *err)
{
    const struct pre_start *own = &spec->pre_start[step - 1];
    if (*str_or_empty(own->name) && !pod_name_is_valid(own->name))
        return err_set(err, ERR_INVALID,
                       "invalid name '%.64s': use up to 63 letters, digits, '.', '_' and '-'",
                       own->name);
    if (strlen(str_or_empty(own->image)) > IMAGE_BYTES_MAX ||
        strlen(str_or_empty(own->image_digest)) > IMAGE_BYTES_MAX)
        return err_set(err, ERR_INVALID, "the image name is too long (limit %d bytes)",
                       IMAGE_BYTES_MAX);
    if (own->cpu_milli < 0 || own->cpu_milli > CPU_MILLI_MAX || own->memory_bytes < 0 ||
        own->memory_bytes > MEMORY_BYTES_MAX)
        return err_set(err, ERR_INVALID, "cpus or mem_limit is out of range");
    for (size_t i = 0; i < own->environment_n; i++) {
        const char *entry = str_or_empty(own->environment[i]);
        if (!strchr(entry, '=') || *entry == '=')
            return err_set(err, ERR_INVALID,
                           "invalid environment entry \"%.80s\": expected NAME=VALUE", entry);
    }
    cleanup_of(spec) struct spec whole = {0};
    pre_start_spec(spec, step, &whole);
    return container_options_check(&whole.options, whole.hostname, whole.limits.memory_bytes, err);
}

int pod_validate(const struct spec *spec, struct err *err)
{
    if (spec->pre_start_n > PRE_START_MAX || spec->scratch_n > SCRATCH_MOUNTS_MAX)
        return err_set(err, ERR_INVALID,
                       "too many pre_start steps (limit %d) or scratch mounts (limit %d)",
                       PRE_START_MAX, SCRATCH_MOUNTS_MAX);
    if (spec_is_standalone(spec) && spec->pre_start_n + spec->scratch_n > 0)
        return err_set(err, ERR_INVALID, "pre_start and scratch require a service or a job");
    for (size_t i = 0; i < spec->mounts_n; i++)
        if (check_mount(spec, &spec->mounts[i], err) < 0)
            return ERR_INVALID;
    for (size_t i = 0; i < spec->configs_n + spec->secrets_n; i++) {
        const struct content_ref *ref =
            i < spec->configs_n ? &spec->configs[i] : &spec->secrets[i - spec->configs_n];
        if (!is_step(spec, ref->step))
            return err_set(err, ERR_INVALID,
                           "config or secret %.100s refers to a pre_start step that does not exist",
                           str_or_empty(ref->source));
    }
    for (size_t i = 0; i < spec->scratch_n; i++)
        if (check_scratch(spec, i, err) < 0)
            return err_wrap(err, "scratch");
    for (size_t i = 1; i <= spec->pre_start_n; i++)
        if (check_step(spec, (int64_t)i, err) < 0)
            return err_wrap(err, "pre_start %zu", i);
    return 0;
}
