/* SPDX-License-Identifier: Apache-2.0 */
#include "store/spec/spec_change.h"

#include "base/base.h"
#include "base/container/vm_options.h"
#include "store/level.h"
#include "store/secret/secret_variable.h"
#include "store/spec/lifecycle.h"

#include <sys/param.h>

static const struct {
    const char *field;
    enum spec_change change;
} changes[] = {
    {"replicas", SPEC_SCALED},
    {"pull_policy", SPEC_SCALED}, /* what it led to is in image_digest
                                   */
    {"update", SPEC_KEEPS},
    {"rollback", SPEC_KEEPS},
    {"spread", SPEC_KEEPS},
    {"job", SPEC_KEEPS},
    {"failover_ms", SPEC_KEEPS},
    {"rollout_deadline_ms", SPEC_KEEPS},
    {"no_rebalance", SPEC_KEEPS},
    {"wants_rebalance", SPEC_KEEPS},
    {"depends_on", SPEC_KEEPS},
    {"ports", SPEC_KEEPS},
    {"drain_ms", SPEC_LIVE},
    {"restart", SPEC_LIVE},
    {"stop_grace_ms", SPEC_LIVE},
    {"limits", SPEC_LIVE},
    {"reservations", SPEC_LIVE},
    {"built", SPEC_SCALED},
    {"routes", SPEC_KEEPS},
    {"service_ports", SPEC_KEEPS},
    {"names", SPEC_KEEPS},
    {"domains", SPEC_KEEPS},
    {"egress", SPEC_KEEPS},
    {"auto_update", SPEC_KEEPS},
    {"swarm", SPEC_KEEPS},
    {"no_affinity", SPEC_KEEPS},
    {"backup", SPEC_KEEPS},
    {"autoscale", SPEC_KEEPS},
    {"sidecar", SPEC_KEEPS},
    {"container_name", SPEC_SCALED},
    {"sleep", SPEC_LIVE},
    {"exposed", SPEC_SCALED},
    {"prefer_site", SPEC_KEEPS},
    {"stops_first", SPEC_SCALED},
};

static enum spec_change change_of(const struct field *f)
{
    for (size_t i = 0; i < ARRAY_SIZE(changes); i++)
        if (strcmp(changes[i].field, f->name) == 0)
            return changes[i].change;
    return SPEC_REPLACE;
}

/* Of "app_site@3": without the version. */
static size_t base_len(const char *source)
{
    const char *at = source ? strrchr(source, '@') : NULL;
    return at ? (size_t)(at - source) : 0;
}

/* True when the files are the same and only what is in them differs. */
static bool same_files(const struct content_ref *a, size_t a_n, const struct content_ref *b,
                       size_t b_n)
{
    if (a_n != b_n)
        return false;
    for (size_t i = 0; i < a_n; i++) {
        size_t len = base_len(a[i].source);
        /* A running process cannot be given another variable, and a step has to run again. */
        if ((content_ref_is_variable(&a[i]) || a[i].step || b[i].step) &&
            !record_equal(&content_ref_type, &a[i], &b[i]))
            return false;
        if (len == 0 || len != base_len(b[i].source) ||
            strncmp(a[i].source, b[i].source, len) != 0 || !str_equal(a[i].target, b[i].target) ||
            !str_equal(a[i].uid, b[i].uid) || !str_equal(a[i].gid, b[i].gid) ||
            a[i].mode != b[i].mode)
            return false;
    }
    return true;
}

static bool same_mounts(const struct spec *from, const struct spec *to)
{
    bool same = from->mounts_n == to->mounts_n;
    for (size_t i = 0; i < from->mounts_n && same; i++) {
        struct mount_spec mount = from->mounts[i];
        /* A user's folder may have moved, or an editor replaced the very file that is mounted. */
        if (!mount.in_place && mount.step == 0)
            mount.digest = to->mounts[i].digest;
        same = record_equal(&mount_spec_type, &mount, &to->mounts[i]);
    }
    return same;
}

/* What is in the files of a running container can be changed, if its spec says how to tell it. */
static enum spec_change change_of_files(const struct spec *from, const struct spec *to)
{
    return *str_or_empty(from->on_change) && str_equal(from->on_change, to->on_change) &&
                   same_mounts(from, to) &&
                   same_files(from->configs, from->configs_n, to->configs, to->configs_n) &&
                   same_files(from->secrets, from->secrets_n, to->secrets, to->secrets_n)
               ? SPEC_LIVE
               : SPEC_REPLACE;
}

static bool is_files(const struct field *f)
{
    return strcmp(f->name, "configs") == 0 || strcmp(f->name, "secrets") == 0 ||
           strcmp(f->name, "mounts") == 0;
}

enum spec_change spec_change(const struct spec *from, const struct spec *to)
{
    enum spec_change most = SPEC_SAME;
    const struct spec adopted = lifecycle_adopt(from, to);
    for (size_t i = 0; i < spec_type.fields_n; i++) {
        const struct field *f = &spec_type.fields[i];
        enum spec_change change = is_files(f) ? change_of_files(from, to) : change_of(f);
        if (change > most && !record_field_equal(f, from, to))
            most = record_field_equal(f, &adopted, to) ? MAX(most, SPEC_SCALED) : change;
    }
    return most;
}

bool spec_replaces(const struct spec *from, const struct spec *to)
{
    struct spec next = *to; /* shallow */
    next.restarts = from->restarts;
    return spec_change(from, &next) == SPEC_REPLACE;
}

enum spec_change spec_change_at(int64_t level, const struct spec *from, const struct spec *to)
{
    if (vm_options_are_set(&to->options) && level > LEVEL_FIRST &&
        (!record_equal(&resources_type, &from->limits, &to->limits) ||
         from->reservations.memory_bytes != to->reservations.memory_bytes))
        return SPEC_REPLACE;
    return spec_change(from, to);
}
