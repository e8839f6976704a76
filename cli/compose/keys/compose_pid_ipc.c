/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/compose/keys/compose_pid_ipc.h"

#include "base/base.h"
#include "base/container/vm_options.h"
#include "cli/compose/compose_reader.h"

/* The service that "service:NAME" or "container:NAME" means, or NULL. */
static const struct compose_service *find_target(const struct reader *r, const char *text)
{
    const bool by_service = str_starts(text, "service:");
    const char *name = strchr(text, ':') + 1;
    for (size_t i = 0; i < r->drafts_n; i++) {
        const struct compose_draft *d = &r->drafts[i];
        if (*name && str_equal(by_service ? d->service->name : d->container_alias, name))
            return d->service;
    }
    return NULL;
}

static bool has_companion(const struct reader *r, const char *name)
{
    for (size_t i = 0; i < r->drafts_n; i++) {
        const struct spec *spec = &r->drafts[i].service->spec;
        if (str_equal(spec_beside(spec), name) && !*str_or_empty(spec->network_stack))
            return true;
    }
    return false;
}

/* Why the tasks of @own cannot follow those of @other from node to node, or NULL. */
static const char *why_apart(const struct reader *r, const struct compose_service *own,
                             const struct spec *other)
{
    const struct spec *spec = &own->spec;
    if (*spec_beside(spec))
        return "this service already runs beside another one";
    if (*spec_beside(other))
        return "that service itself runs beside another one";
    if (has_companion(r, own->name))
        return "another service runs beside this one";
    if (mode_is_job(spec->mode) || mode_is_job(other->mode))
        return "jobs cannot share namespaces";
    if (spec->mode != other->mode)
        return "both services must be global, or neither";
    if (spec->autoscale.max > 0 || other->autoscale.max > 0)
        return "autoscaled services cannot share namespaces";
    if (spec->replicas > other->replicas)
        return "each replica joins one of that service, which has fewer";
    if (spec->single || spec->stateful.on || spec->max_per_node > 0)
        return "that service decides where this one runs; set single, stateful and "
               "max_replicas_per_node there";
    return NULL;
}

static const char *why_not(const struct reader *r, const struct compose_service *own,
                           const struct compose_service *other)
{
    if (!other)
        return "no active service in this file has that name";
    if (other == own)
        return "that is this service";
    if (options_have_userns(&own->spec.options))
        return "a container with 'userns_mode: auto' cannot join another's namespaces";
    if (vm_options_are_set(&own->spec.options) || vm_options_are_set(&other->spec.options))
        return "a virtual machine shares no namespaces";
    if (str_equal(spec_beside(&own->spec), other->name) && !*str_or_empty(own->spec.network_stack))
        return NULL;
    return why_apart(r, own, &other->spec);
}

static void settle(struct reader *r, const struct compose_draft *d, const struct yaml *value,
                   const char *key, char **ret_of)
{
    cleanup_free char *text = value ? compose_text(r, value) : NULL;
    if (!text)
        return;
    struct spec *spec = &d->service->spec;
    const struct compose_service *other = find_target(r, text);
    const char *why = why_not(r, d->service, other);
    if (why || !other) {
        compose_warn(r, value, "services.%s.%s: '%.64s' is ignored: %s", d->service->name, key,
                     text, why);
        return;
    }
    if (!*spec_beside(spec))
        spec->partner = str_copy(other->name);
    *ret_of = str_copy(spec->partner ? SPEC_PARTNER_TASK : SPEC_NETWORK_TASK);
}

void compose_pid_ipc_settle(struct reader *r)
{
    for (size_t i = 0; i < r->drafts_n; i++) {
        const struct compose_draft *d = &r->drafts[i];
        struct spec *spec = &d->service->spec;
        settle(r, d, d->pid_of, "pid", &spec->pid_of);
        settle(r, d, d->ipc_of, "ipc", &spec->ipc_of);
        /* The file's default does not apply; its own is refused by sleep_spec_validate(). */
        if (spec->partner && !yaml_get(yaml_get(d->node, "x-wherry"), "sleep"))
            record_release(&sleep_spec_type, &spec->sleep);
    }
}
