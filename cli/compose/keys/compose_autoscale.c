/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/compose/keys/compose_autoscale.h"

#include "base/base.h"
#include "store/spec/autoscale_check.h"

static void read_min(struct reader *r, const struct yaml *value, void *object)
{
    cleanup_free char *text = compose_text(r, value);
    if (text && str_equal(text, "0"))
        compose_error(r, value,
                      "must be at least 1; use x-wherry.sleep to let the last task sleep "
                      "when it is idle");
    else if (text)
        compose_read_number(r, value, 1, COMPOSE_REPLICAS_MAX, &((struct autoscale *)object)->min);
}

/* 70 or 70%. */
static void read_cpu(struct reader *r, const struct yaml *value, void *object)
{
    cleanup_free char *text = compose_text(r, value);
    if (!text)
        return;
    if (str_ends(text, "%"))
        text[strlen(text) - 1] = '\0';
    if (!compose_number(text, 1, AUTOSCALE_CPU_MAX, &((struct autoscale *)object)->cpu_percent))
        compose_error(r, value, "must be a whole percentage from 1 to %d, such as 70",
                      AUTOSCALE_CPU_MAX);
}

static void read_requests(struct reader *r, const struct yaml *value, void *object)
{
    cleanup_free char *text = compose_text(r, value);
    char *end;
    if (!text)
        return;
    const double rate = strtod(text, &end);
    if (*end || !(rate >= 0.001 && rate <= AUTOSCALE_REQUESTS_MAX))
        compose_error(r, value,
                      "must be a number of requests per second for each task, from 0.001 to %d",
                      AUTOSCALE_REQUESTS_MAX);
    else
        ((struct autoscale *)object)->requests_milli = (int64_t)(rate * 1000 + 0.0005);
}

static const struct compose_key keys[] = {
    {"min", .read = read_min},
    {"max", IN(struct autoscale, max, VALUE_NUMBER), .min = 1, .max = COMPOSE_REPLICAS_MAX},
    {"cpu", .read = read_cpu},
    {"requests", .read = read_requests},
    /* In a spec, 0 means the default. */
    {"up-delay", IN(struct autoscale, up_delay_ms, VALUE_DURATION), .zero = -1},
    {"down-delay", IN(struct autoscale, down_delay_ms, VALUE_DURATION), .zero = -1},
    {"warm-up", IN(struct autoscale, warm_up_ms, VALUE_DURATION), .zero = -1},
};

void compose_autoscale_read(struct reader *r, const struct yaml *value, void *object)
{
    struct autoscale *a = &((struct compose_draft *)object)->service->spec.autoscale;
    bool on = value->kind == YAML_MAP;
    if (!on && (!compose_read_bool(r, value, &on) || !on))
        return;
    a->min = 1;
    if (value->kind == YAML_MAP)
        compose_section(r, value, keys, ARRAY_SIZE(keys), a);
}

static const char *shared_storage(const struct spec *spec)
{
    for (size_t i = 0; i < spec->mounts_n; i++) {
        const struct mount_spec *m = &spec->mounts[i];
        if (!m->read_only && *str_or_empty(m->source) && !str_ends(m->source, ".sock"))
            return m->target;
    }
    return NULL;
}

static const struct compose_service *find_companion(const struct compose_project *p,
                                                    const char *name)
{
    for (size_t i = 0; i < p->services_n; i++)
        if (str_equal(p->services[i].spec.network_of, name) && !p->services[i].spec.sidecar &&
            !*str_or_empty(p->services[i].spec.network_stack))
            return &p->services[i];
    return NULL;
}

static void settle(struct reader *r, const struct compose_draft *d, const struct yaml *at)
{
    struct spec *spec = &d->service->spec;
    const char *name = d->service->name, *shared = shared_storage(spec);
    const struct compose_service *companion = find_companion(&r->project, name);
    const int64_t first = autoscale_clamp(&spec->autoscale, spec->replicas);
    struct err err;
    if (autoscale_check(spec, &err) < 0) {
        compose_error(r, at, "services.%s.x-wherry.autoscale: %s", name, err.msg);
        return;
    }
    if (companion)
        compose_error(
            r, at,
            "services.%s: cannot be autoscaled, because service '%.64s' shares its "
            "network and has a fixed number of replicas; set x-wherry.sidecar on that service",
            name, companion->name);
    if ((d->replicas || d->scale) && first != spec->replicas)
        compose_error(r, d->replicas ? d->replicas : d->scale,
                      "services.%s: with autoscale, replicas sets the initial count, and must be "
                      "between min and max",
                      name);
    if (shared)
        compose_warn(r, at,
                     "services.%s: all its tasks will write to the same %.80s; autoscale it only "
                     "if the program allows that, which a database does not",
                     name, shared);
    if (spec->ports_n > 0 && spec->autoscale.cpu_percent == 0)
        compose_warn(r, at,
                     "services.%s: autoscale.requests does not count requests to its published "
                     "ports; add a cpu target if they cause load",
                     name);
    spec->replicas = first;
}

void compose_autoscale_settle(struct reader *r)
{
    if (r->errs->n > 0) /* a value or a route that was refused would be reported as missing */
        return;
    for (size_t i = 0; i < r->drafts_n; i++) {
        const struct compose_draft *d = &r->drafts[i];
        const struct autoscale *a = &d->service->spec.autoscale;
        if (a->min > 0)
            settle(r, d, yaml_get(yaml_get(d->node, "x-wherry"), "autoscale"));
    }
}
