/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/import/deploy_trial.h"

#include "base/base.h"
#include "base/reason.h"
#include "cli/builds/project_build.h"
#include "cli/common/cli.h"
#include "cli/import/imported_network.h"
#include "cli/import/project_ties.h"
#include "cli/mounts/local_mounts.h"
#include "cli/service/deploy_findings.h"
#include "cli/service/project.h"

/* --- what will exist by then ------------------------------------------------------------------ */

static bool is_copied(const struct import *im, const char *image)
{
    const struct import_item *item = import_find_item(&im->plan, IMPORT_IMAGE, image);
    return item && item->source;
}

static void assume_network(const struct import *im, char *name, struct deploy_request *r)
{
    const struct import_item *item = import_find_item(&im->plan, IMPORT_NETWORK, name);
    const struct import_project *owner;
    struct deploy_network declared;
    for (size_t i = 0; i < r->own_networks_n; i++)
        if (r->own_networks[i].full && str_equal(r->own_networks[i].name, name))
            return;
    if (item)
        imported_network_describe(im, item, &LIST_ADD(r->own_networks));
    IMPORT_EACH (owner, im)
        if (project_ties_declares_network(owner, name, &declared)) {
            declared.name = name;
            declared.full = true;
            record_copy(&deploy_network_type, &declared, &LIST_ADD(r->own_networks));
            return;
        }
}

static void assume_volume(const struct import *im, const char *name, struct deploy_request *r)
{
    const struct import_item *item = import_find_item(&im->plan, IMPORT_VOLUME, name);
    const struct import_project *owner;
    bool is_new = item && !item->replaces;
    IMPORT_EACH (owner, im)
        is_new |= !item && project_ties_declares_volume(owner, name);
    for (size_t i = 0; i < r->volumes_n; i++)
        is_new &= !str_equal(r->volumes[i], name);
    if (is_new)
        LIST_ADD(r->volumes) = str_copy(name);
}

static void assume_contents(const struct import *im, struct deploy_request *r)
{
    for (size_t i = 0; i < im->plan.items_n; i++) {
        const struct import_item *item = &im->plan.items[i];
        if (item->kind == IMPORT_CONFIG || item->kind == IMPORT_SECRET)
            LIST_ADD(r->contents) = (struct content){
                .kind = item->kind == IMPORT_SECRET ? CONTENT_SECRET : CONTENT_CONFIG,
                .base = str_copy(item->name),
                .data = {(unsigned char *)str_copy("-"), 1}};
    }
}

static void assume_for_service(const struct import *im, const struct import_project *p,
                               struct spec *spec, struct deploy_request *r)
{
    const struct import_project *other;
    if (is_copied(im, spec->image))
        spec->pull_policy = PULL_NEVER;
    for (size_t i = 0; i < spec->networks_n; i++)
        if (spec->networks[i].full &&
            !project_ties_declares_network(p, spec->networks[i].network, NULL))
            assume_network(im, spec->networks[i].network, r);
    for (size_t i = 0; i < spec->mounts_n; i++)
        if (spec->mounts[i].kind == MOUNT_VOLUME &&
            !project_ties_declares_volume(p, spec->mounts[i].source))
            assume_volume(im, spec->mounts[i].source, r);
    IMPORT_EACH (other, im)
        if (project_ties_hosts(other, spec)) {
            free(steal(&spec->network_of));
            free(steal(&spec->network_stack));
        }
}

static void assume_ports(const struct import *im, const struct import_project *p,
                         struct deploy_import *ret)
{
    const char *target;
    json_t *item, *bindings, *port;
    *ret = (struct deploy_import){.on = true, .on_any_node = p->swarm || !im->is_on_node};
    JSON_EACH (item, im->docker.containers) {
        if (!import_project_of(im, item))
            continue;
        json_object_foreach (inspected_get(item, "NetworkSettings/Ports"), target, bindings)
            JSON_EACH (port, bindings)
                LIST_ADD(ret->freed_ports) = str_printf("%s%s", inspected_text(port, "HostPort"),
                                                        target + strcspn(target, "/"));
    }
    JSON_EACH (item, im->docker.services)
        if (str_equal(inspected_text(item, "Spec/Labels/" LABEL_STACK), p->name))
            JSON_EACH (port, inspected_get(item, "Endpoint/Ports"))
                LIST_ADD(ret->freed_ports) =
                    str_printf("%lld/%s", json_integer_value(inspected_get(port, "PublishedPort")),
                               inspected_text(port, "Protocol"));
}

/* --- the trial -------------------------------------------------------------------------------- */

/* An import builds nothing, so an image that Docker lacks has to be found elsewhere. */
static int check_builds(const struct import *im, const struct import_project *p, struct err *err)
{
    cleanup_of(plan_reply) struct plan_reply unused = {0};
    cleanup_free struct compose_build *builds = mem_alloc(p->compose.builds_n, sizeof(*builds));
    struct compose_project rest = p->compose; /* borrows */
    rest.builds = builds;
    rest.builds_n = 0;
    for (size_t i = 0; i < p->compose.builds_n; i++)
        if (!is_copied(im, p->compose.builds[i].order.image))
            builds[rest.builds_n++] = p->compose.builds[i];
    return project_build(im->cli, &rest, &(struct build_options){.no_build = true, .dry_run = true},
                         &unused, err);
}

static int judge_plan(struct import *im, const struct plan_reply *plan, struct err *err)
{
    for (size_t i = 0; i < plan->findings_n; i++) {
        const struct deploy_finding *finding = &plan->findings[i];
        if (str_equal(finding->reason, reason_name(REASON_PERMISSION_DENIED)))
            return err_set(err, ERR_DENIED, "%s", str_or_empty(finding->message));
        if (finding->level == DEPLOY_DANGEROUS)
            import_remark(im, false, "%s", str_or_empty(finding->message));
    }
    for (size_t i = 0; i < plan->items_n; i++)
        if (str_equal(plan->items[i].action, "wait"))
            import_remark(im, true, "%s would not start: %s", str_or_empty(plan->items[i].object),
                          str_or_empty(plan->items[i].detail));
    return 0;
}

static int try_project(struct import *im, struct import_project *p, struct err *err)
{
    cleanup_of(plan_reply) struct plan_reply mounts = {0}, plan = {0};
    cleanup_of(deploy_request) struct deploy_request request = {0};
    struct deploy_request borrowed;
    if (check_builds(im, p, err) < 0 ||
        local_mounts_dry_run(im->cli, &p->compose, &(struct local_mounts_options){0}, &mounts,
                             err) < 0)
        return err->code;
    project_request(&p->compose, &borrowed);
    deploy_findings_prepare(&p->compose, deployer_of(false, false), &borrowed);
    record_copy(&deploy_request_type, &borrowed, &request);
    project_request_release(&borrowed);
    for (size_t i = 0; i < request.services_n; i++)
        assume_for_service(im, p, &request.services[i].spec, &request);
    assume_contents(im, &request);
    assume_ports(im, p, &request.import);
    if (cli_call(im->cli, "stack.plan", &request, &plan, err) == 0)
        return judge_plan(im, &plan, err);
    if (err->reason != REASON_UNKNOWN_FIELD)
        return err->code;
    import_remark(im, false,
                  "the node is too old to check the deploy beforehand, or to give a "
                  "service Wherry's socket in place of Docker's");
    *err = (struct err){0};
    return 0;
}

int deploy_trial_run(struct import *import, struct err *err)
{
    struct import_project *p;
    IMPORT_EACH (p, import)
        if (try_project(import, p, err) < 0)
            return err_wrap(err, "nothing was changed: %.60s", p->name);
    return 0;
}
