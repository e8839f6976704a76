/* SPDX-License-Identifier: Apache-2.0 */
#include "node/plan/deploy_diff.h"

#include "base/base.h"
#include "node/plan/compose_settings.h"
#include "node/plan/stackplan.h"

/* Takes @object. */
static void add_difference(struct plan_reply *plan, const char *action, char *object,
                           const char *detail)
{
    struct plan_item *item = &LIST_ADD(plan->items);
    *item = (struct plan_item){
        .action = str_copy(action), .node = str_copy(""), .detail = str_copy(detail)};
    item->object = object;
}

static void describe_specs(const struct spec *from, const struct spec *to, struct buf *out)
{
    struct spec rest = *to; /* borrows */
    rest.replicas = from->replicas;
    rest.restarts = from->restarts;
    rest.restart.implicit = from->restart.implicit;
    if (!str_equal(from->image, to->image)) {
        buf_printf(out, "image %s -> %s", from->image, to->image);
        rest.image = from->image;
        rest.image_digest = from->image_digest;
    }
    spec_differences(from, &rest, out);
    if (out->len == 0)
        buf_puts(out, "settings");
}

static void diff_service(const char *stack, const struct recorded_service *from,
                         const struct recorded_service *to, int64_t from_replicas,
                         struct plan_reply *plan)
{
    cleanup_buf struct buf detail = BUF_INIT;
    const bool differs = !deploy_record_specs_match(&from->spec, &to->spec);
    if (differs)
        describe_specs(&from->spec, &to->spec, &detail);
    if (from_replicas != to->replicas)
        buf_printf(&detail, "%s%" PRId64 " -> %" PRId64 " replicas", differs ? ", " : "",
                   from_replicas, to->replicas);
    if (to->withdrawn && !from->withdrawn)
        buf_printf(&detail, "%swithdrawn", detail.len > 0 ? ", " : "");
    if (differs) {
        struct spec alike = to->spec; /* borrows */
        alike.replicas = from->spec.replicas;
        compose_settings_diff(stack, to->name, &from->spec, &alike, plan);
    }
    if (detail.len > 0)
        add_difference(plan, differs || from_replicas == to->replicas ? "update" : "scale",
                       str_printf("%s.%s", stack, to->name), detail.data);
}

/* Both lists are of records of @type that begin with their name. */
static void diff_lists(const struct record_type *type, const void *from, size_t from_n,
                       const void *to, size_t to_n, const char *noun, struct plan_reply *plan)
{
    for (size_t i = 0; i < to_n; i++)
        for (size_t k = 0; k < from_n; k++) {
            const void *a = (const char *)from + k * type->size;
            const void *b = (const char *)to + i * type->size;
            cleanup_buf struct buf detail = BUF_INIT;
            if (!record_field_equal(&type->fields[0], a, b))
                continue;
            for (size_t f = 1; f < type->fields_n; f++)
                if (!record_field_equal(&type->fields[f], a, b))
                    buf_printf(&detail, "%s %s", detail.len ? "," : noun, type->fields[f].name);
            if (detail.len > 0)
                add_difference(plan, "update", str_copy(*(char *const *)b), detail.data);
        }
}

static void diff_records(const struct deploy_record *from, const struct deploy_record *to,
                         bool is_own, struct plan_reply *plan)
{
    if (to->is_too_large || (from && from->is_too_large))
        return;
    for (size_t i = 0; i < to->services_n; i++) {
        const struct recorded_service *is = &to->services[i];
        const struct recorded_service *was = deploy_record_find(from, is->name);
        if (!was || (is_own && was->removed)) {
            add_difference(plan, "create", str_printf("%s.%s", to->stack, is->name),
                           is->spec.image);
            compose_settings_diff(to->stack, is->name, NULL, &is->spec, plan);
        } else if (!is_own) {
            diff_service(to->stack, was, is, was->replicas, plan);
        } else if (is->is_changed || is->withdrawn != was->withdrawn) {
            diff_service(to->stack, was, is, is->is_changed ? was->spec.replicas : is->replicas,
                         plan);
        }
    }
    if (!from)
        return;
    for (size_t i = 0; i < from->services_n; i++) {
        const struct recorded_service *was = &from->services[i];
        if (!deploy_record_find(to, was->name) && !(is_own && was->removed))
            add_difference(plan, "remove", str_printf("%s.%s", to->stack, was->name), "");
    }
    diff_lists(&deploy_network_type, from->networks, from->networks_n, to->networks, to->networks_n,
               "network:", plan);
    diff_lists(&deploy_volume_type, from->volumes, from->volumes_n, to->volumes, to->volumes_n,
               "volume:", plan);
}

void deploy_diff(const struct deploy_record *from, const struct deploy_record *to,
                 struct plan_reply *plan)
{
    diff_records(from, to, false, plan);
}

void deploy_diff_own(const struct deploy_record *before, const struct deploy_record *record,
                     struct plan_reply *plan)
{
    diff_records(before, record, true, plan);
}
