/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/agent/task_pod.h"

#include "base/base.h"
#include "node/task/agent/config_symlinks.h"
#include "node/task/agent/kubelet.h"
#include "runtime/bundle/container_record.h"
#include "runtime/container/lifecycle/init_step.h"
#include "runtime/container/mounts/mount_owner.h"
#include "runtime/container/mounts/scratch.h"
#include "runtime/volume/volume.h"
#include "store/spec/pre_start.h"

/* --- steps ------------------------------------------------------------------------------------ */

int task_pod_next_step(struct runtime *rt, const char *id, const struct spec *spec,
                       bool skips_shared, int64_t *ret_step, struct err *err)
{
    struct container_state state;
    *ret_step = 0;
    if (spec->pre_start_n == 0)
        return 0;
    int rv = container_state(rt, id, &state, err);
    if (rv < 0)
        return rv;
    for (int64_t step = (int64_t)spec->pre_start_n; step > state.steps_done; step--)
        if (!pre_start_is_shared(spec, step) || !(skips_shared || state.past_steps))
            *ret_step = step;
    return 0;
}

static struct container_mount *mount_at(const struct container_spec *spec, const char *target)
{
    for (size_t i = 0; i < spec->mounts_n; i++)
        if (str_equal(spec->mounts[i].target, target))
            return &spec->mounts[i];
    return NULL;
}

/* Only the main container's record has the paths of anonymous volumes and the image's VOLUMEs. */
static int inherit_volumes(struct runtime *rt, const struct container_of *from,
                           struct container_spec *to, struct err *err)
{
    cleanup_record struct container_record record = {0};
    int rv = container_record_load(rt, from->id, &record, err);
    for (size_t i = 0; i < record.spec.mounts_n; i++) {
        const struct container_mount *theirs = &record.spec.mounts[i];
        struct container_mount *ours = mount_at(to, theirs->target);
        if (!pre_start_has(from->spec, from->step, 0, theirs->target))
            continue;
        if (!ours && theirs->fill) {
            record_copy(&container_mount_type, theirs, &LIST_ADD(to->mounts));
        } else if (ours && !*str_or_empty(ours->source)) {
            free(ours->source);
            ours->source = str_copy(theirs->source);
        }
    }
    return rv;
}

int task_pod_start_step(struct runtime *rt, const struct container_of *from, int64_t run,
                        struct err *err)
{
    cleanup_of(spec) struct spec spec = {0};
    cleanup_of(container_spec) struct container_spec container = {0};
    struct container_of step = *from;
    pre_start_spec(from->spec, from->step, &spec);
    step.spec = &spec;
    task_container(&step, &container);
    task_pod_add_scratch(rt, &step, &container);
    int rv = inherit_volumes(rt, from, &container, err);
    return rv < 0 ? rv : init_step_start(rt, from->id, run, from->step, &container, err);
}

/* --- scratch directories ---------------------------------------------------------------------- */

void task_pod_add_scratch(struct runtime *rt, const struct container_of *from,
                          struct container_spec *to)
{
    for (size_t i = 0; i < from->spec->scratch_n; i++) {
        const struct scratch_mount *s = &from->spec->scratch[i];
        const char *subpath = str_or_empty(s->subpath);
        if (!pre_start_has(from->spec, from->step, s->step, s->target))
            continue;
        if (s->links) {
            config_symlinks_add_mount(rt, from->id, from->spec, from->step, s, to);
            continue;
        }
        cleanup_free char *path = scratch_path(rt, from->scratch_owner, s->name, s->memory);
        LIST_ADD(to->mounts) = (struct container_mount){
            .source = str_printf("%s%s%s", path, *subpath ? "/" : "", subpath),
            .target = str_copy(s->target),
            .read_only = s->read_only};
    }
    kubelet_add_namespace_mount(rt, from->id, from->spec, to);
}

/* Its pages outlive the container that wrote them, and with it that container's memory limit. */
static int64_t size_of(const struct spec *spec, const char *name)
{
    for (size_t i = 0; i < spec->scratch_n; i++)
        if (str_equal(spec->scratch[i].name, name) && spec->scratch[i].size_bytes)
            return spec->scratch[i].size_bytes;
    return spec->limits.memory_bytes;
}

static int prepare_one(struct runtime *rt, const char *owner, const struct spec *spec,
                       const struct scratch_mount *s, struct err *err)
{
    cleanup_free char *path = scratch_path(rt, owner, s->name, s->memory);
    cleanup_free char *part = NULL;
    struct container_mount open = {
        .source = path, .gid = s->gid, .mode = *str_or_empty(s->gid) ? 02777 : 0777};
    int rv = scratch_ensure(rt, owner, s->name, s->memory, size_of(spec, s->name), err);
    if (rv == 0)
        rv = mount_owner_apply(&open, strlen(path), false, err);
    if (rv < 0 || !*str_or_empty(s->subpath))
        return rv;
    rv = volume_subpath(path, s->subpath, &part, err);
    open.source = part;
    return rv < 0 ? rv : mount_owner_apply(&open, strlen(path), false, err);
}

int task_pod_prepare_scratch(struct runtime *rt, const char *id, const char *owner,
                             const struct spec *spec, int64_t step, struct err *err)
{
    for (size_t i = 0; i < spec->scratch_n; i++) {
        const struct scratch_mount *s = &spec->scratch[i];
        if (pre_start_has(spec, step, s->step, s->target) &&
            (s->links ? config_symlinks_create(rt, id, spec, step, s, err)
                      : prepare_one(rt, owner, spec, s, err)) < 0)
            return err_wrap(err, "scratch directory %s", s->name);
    }
    return kubelet_create_namespace_file(rt, id, spec, err);
}

void task_pod_follow_scratch(struct spec *sidecar, const struct spec *partner)
{
    for (size_t i = 0; i < sidecar->scratch_n; i++)
        for (size_t k = 0; k < partner->scratch_n; k++)
            if (str_equal(sidecar->scratch[i].name, partner->scratch[k].name))
                sidecar->scratch[i].memory = partner->scratch[k].memory;
}
