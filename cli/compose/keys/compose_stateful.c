/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/compose/keys/compose_stateful.h"

#include "base/base.h"
#include "store/spec/swarm_template.h"

static const struct compose_key keys[] = {
    {"start", IN(struct stateful, start, VALUE_CHOICE), .names = stateful_start_names},
    {"first", IN(struct stateful, first, VALUE_NUMBER), .min = 0, .max = STATEFUL_FIRST_MAX},
};

void compose_stateful_read(struct reader *r, const struct yaml *value, void *object)
{
    struct stateful *stateful = &((struct compose_draft *)object)->service->spec.stateful;
    stateful->on = true;
    if (value->kind == YAML_MAP)
        compose_section(r, value, keys, ARRAY_SIZE(keys), stateful);
    else
        compose_read_bool(r, value, &stateful->on);
}

static bool is_per_replica(const struct reader *r, const char *key)
{
    for (size_t i = 0; i < r->volume_defs_n; i++)
        if (str_equal(r->volume_defs[i].key, key))
            return r->volume_defs[i].per_replica;
    return false;
}

/* The spec of the service whose replicas have the volumes that @spec mounts. */
static struct spec *owner_of(struct reader *r, struct spec *spec)
{
    for (size_t i = 0; i < r->drafts_n && !*str_or_empty(spec->network_stack); i++)
        if (str_equal(r->drafts[i].service->name, spec->network_of))
            return &r->drafts[i].service->spec;
    return spec;
}

static void settle_mounts(struct reader *r, const struct compose_draft *draft,
                          struct mount_spec *mounts, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        struct mount_spec *mount = &mounts[i];
        if (mount->kind != MOUNT_VOLUME || !is_per_replica(r, mount->source))
            continue;
        struct spec *owner = owner_of(r, &draft->service->spec);
        if (!owner->stateful.on) {
            compose_error(r, draft->key,
                          "services.%s: the per-replica volume '%.64s' requires 'x-wherry: "
                          "{stateful: true}'%s",
                          draft->service->name, mount->source,
                          owner != &draft->service->spec ? " on the service whose network it shares"
                                                         : "");
            continue;
        }
        if (!stateful_has_volume(owner, mount->source))
            LIST_ADD(owner->stateful.volumes) = str_copy(mount->source);
        mount->per_replica = mount->source;
        mount->source = str_copy("");
    }
}

/* No named volume is created for them. */
static void drop_uses(struct reader *r)
{
    struct compose_uses *uses = &r->volume_uses;
    size_t kept = 0;
    for (size_t i = 0; i < uses->n; i++) {
        if (is_per_replica(r, uses->items[i].name))
            free(uses->items[i].name);
        else
            uses->items[kept++] = uses->items[i];
    }
    uses->n = kept;
}

static int compare_names(const void *a, const void *b)
{
    return strcmp(*(char *const *)a, *(char *const *)b);
}

/* Without 'per-replica', the replicas of a database would all open the same files. */
static void warn_of_shared_volume(struct reader *r, const struct yaml *at, const char *path,
                                  const struct spec *spec)
{
    if (r->tree || spec->replicas < 2 || spec->stateful.volumes_n > 0)
        return;
    for (size_t i = 0; i < spec->mounts_n; i++) {
        const struct mount_spec *mount = &spec->mounts[i];
        if (mount->kind != MOUNT_VOLUME || mount->read_only || !*str_or_empty(mount->source))
            continue;
        compose_warn(r, at,
                     "%s: all replicas write to the same volume at %.100s; to give each its own, "
                     "set 'x-wherry: {per-replica: true}' on the volume",
                     path, mount->target);
        return;
    }
}

static void check_service(struct reader *r, const struct compose_draft *draft)
{
    struct spec *spec = &draft->service->spec;
    const struct yaml *at = yaml_get(yaml_get(draft->node, "x-wherry"), "stateful");
    cleanup_free char *path = str_printf("services.%s", draft->service->name);
    struct err err;
    if (spec->stateful.volumes_n > 1)
        qsort(spec->stateful.volumes, spec->stateful.volumes_n, sizeof(char *), compare_names);
    if (stateful_validate(spec, path, &err) < 0)
        compose_error(r, at, "%s", err.msg);
    if (strchr(str_or_empty(spec->hostname), '.') && !swarm_template_is(spec->hostname))
        compose_error(r, yaml_get(draft->node, "hostname"),
                      "%s: the hostname of a stateful service cannot contain a dot; use domainname",
                      path);
    if (spec->update.order == ORDER_START_FIRST || spec->rollback.order == ORDER_START_FIRST)
        compose_warn(r, at,
                     "%s: 'order: start-first' is ignored: two copies of a stateful replica never "
                     "run at once",
                     path);
    warn_of_shared_volume(r, at, path, spec);
}

void compose_stateful_settle(struct reader *r)
{
    for (size_t i = 0; i < r->drafts_n; i++) {
        struct spec *spec = &r->drafts[i].service->spec;
        settle_mounts(r, &r->drafts[i], spec->mounts, spec->mounts_n);
    }
    drop_uses(r);
    for (size_t i = 0; i < r->drafts_n; i++)
        if (r->drafts[i].service->spec.stateful.on)
            check_service(r, &r->drafts[i]);
}
