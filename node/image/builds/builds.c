/* SPDX-License-Identifier: Apache-2.0 */
#include "node/image/builds/builds.h"

#include "base/base.h"
#include "base/reason.h"
#include "node/cluster/call/call.h"
#include "node/cluster/call/elsewhere.h"
#include "node/common/controller.h"
#include "node/common/daemon.h"
#include "node/common/job_pools.h"
#include "node/image/builds/build_job.h"
#include "node/image/builds/build_network.h"
#include "node/security/auth/cluster_network.h"
#include "node/security/auth/isolation.h"
#include "node/security/auth/rights.h"
#include "node/security/auth/stack_access.h"
#include "runtime/builder/builder.h"
#include "store/level.h"
#include "store/network/egress.h"
#include "store/owner.h"
#include "store/quota/quota_demand.h"
#include "store/quota/quota_scope.h"

enum {
    LOOK_MS = 25,
    BUILD_LEVEL = 9,
    LIST_MAX = 256,
};

bool builds_admit(struct api_call *c, const char *stack)
{
    struct err denied;
    if (!name_is_valid(str_or_empty(stack)))
        api_fail_with(c, ERR_INVALID, "a build requires a stack name");
    else if (stack_access_check(&c->caller, stack, &denied) < 0)
        api_fail(c, &denied);
    else if (c->daemon->stopping)
        api_fail_with(c, ERR_UNAVAILABLE, "this node is shutting down");
    else if (!c->daemon->runtime)
        api_fail_with(c, ERR_UNSUPPORTED,
                      "cannot build on %s, which is a witness and has no images: use another node "
                      "(-H ADDRESS)",
                      c->daemon->name);
    else if (store_level(c->daemon->store) < BUILD_LEVEL)
        api_fail_with(c, ERR_UNSUPPORTED,
                      "builds require Wherry version 0.9 or later on all nodes");
    else
        return true;
    return false;
}

static bool has_keys(const struct pair *pairs, size_t n)
{
    for (size_t i = 0; i < n; i++)
        if (!pairs[i].key)
            return false;
    return true;
}

static int check_order(const struct caller *caller, const struct build_order *order,
                       struct err *err)
{
    const struct recipe *recipe = &order->recipe;
    struct build_limits usual = builder_defaults();
    if (!order->image || !has_keys(recipe->folders, recipe->folders_n) ||
        !has_keys(recipe->images, recipe->images_n))
        return err_set(err, ERR_INVALID,
                       "invalid build request: expected a name for the image and for each "
                       "additional build context");
    if (order->tags_n + order->secrets_n + order->ssh_n + order->cache_from_n > LIST_MAX)
        return err_set(err, ERR_TOOBIG,
                       "too many tags, secrets, keys or caches in a build (limit %d)", LIST_MAX);
    if (caller->trusted || caller->token.role == TOKEN_ADMIN)
        return 0;
    if (*str_or_empty(recipe->network))
        return err_set(err, ERR_DENIED, "building in a network requires the admin role");
    if (order->limits.memory_bytes > usual.memory_bytes ||
        order->limits.disk_bytes > usual.disk_bytes || order->limits.time_ms > usual.time_ms)
        return err_set(err, ERR_DENIED, "raising build limits requires the admin role");
    return 0;
}

/* A build may take as much memory as its stack's quota, besides what the tasks use. */
static int fit_quotas(struct store *store, struct build_order *order, struct err *err)
{
    cleanup_of(quota_cover) struct quota_cover cover;
    const int64_t asked = order->limits.memory_bytes;
    quota_scope_cover_get(store, order->stack, &cover);
    for (size_t i = 0; i < cover.quotas_n; i++) {
        const struct stack_quota *quota = &cover.quotas[i];
        const int64_t most = quota->limits.memory_bytes;
        cleanup_buf struct buf excess = BUF_INIT;
        if (quota_excess_text(&quota->limits, &(struct quota_amounts){.memory_bytes = asked}, NULL,
                              &excess))
            return err_set_reason(err, ERR_DENIED, REASON_QUOTA_EXCEEDED, quota->name,
                                  "the build would exceed the quota of %s %s: %s",
                                  quota_kind_names[quota->kind], quota->name, excess.data);
        if (most > 0 && most < (order->limits.memory_bytes > 0 ? order->limits.memory_bytes
                                                               : builder_defaults().memory_bytes))
            order->limits.memory_bytes = most;
    }
    return 0;
}

/* Names of images are common to all stacks. With a token for some stacks the result gets a name
 * that no registry has (RFC 2606), or it could take the place of an image that others deploy. */
static char *confine_names(struct build_order *order)
{
    unsigned char raw[DIGEST_BYTES];
    char hex[17];
    digest_of(order->image, strlen(order->image), raw);
    hex_encode(raw, 8, hex);
    order->tags_n = 0;
    return str_printf(CONFINED_IMAGES "built:%s.%s", order->stack, hex);
}

static int check_names(struct api_call *c, const struct build_order *order, struct err *err)
{
    int rv = rights_check_image_name(c->daemon->store, &c->caller, order->image, err);
    for (size_t i = 0; i < order->tags_n && rv == 0; i++)
        rv = rights_check_image_name(c->daemon->store, &c->caller, order->tags[i], err);
    return rv;
}

void builds_start(struct api_call *c, const void *request)
{
    const struct build_start_request *r = request;
    struct build_order order = r->order;
    struct err err;
    if (call_elsewhere(c, r->node, r, 0) || !builds_admit(c, order.stack))
        return;
    const char *network = str_or_empty(order.recipe.network);
    bool scoped = caller_is_limited(&c->caller);
    if (check_order(&c->caller, &order, &err) < 0 ||
        fit_quotas(c->daemon->store, &order, &err) < 0 ||
        cluster_network_check_name(&c->caller, network, &err) < 0 ||
        (*network && build_network_check(c->daemon->store, network, &err) < 0) ||
        (!scoped && check_names(c, &order, &err) < 0) ||
        isolation_check_build(c->daemon->store, &c->caller, order.stack, &err) < 0) {
        api_fail(c, &err);
        return;
    }
    cleanup_free char *name = scoped ? confine_names(&order) : str_copy(order.image);
    cleanup_egress_rules struct egress_rules rules;
    egress_rules_init(&rules, c->daemon->store, order.stack, NULL, caller_is_deployer(&c->caller));
    cleanup_free char *id =
        str_copy(build_job_start(c->daemon, &c->caller, &order, name, &rules.admin));
    if (id)
        api_reply(c, &(struct build_start_reply){.id = id});
    else
        api_fail_with(
            c, ERR_BUSY,
            "too many builds are queued on %s; try again, or end some with 'wherry cancel STACK'",
            c->daemon->name);
}

struct reading {
    struct controller *controller;
    struct api_call *call;
    struct build_read_request request;
    int64_t until_ms;
};

static void read_output(void *self)
{
    struct reading *r = self;
    struct api_call *c = r->call;
    cleanup_of(build_read_reply) struct build_read_reply reply = {0};
    struct build_job *job = build_job_find(r->request.id);
    controller_wake_in(r->controller, LOOK_MS);
    if (!job || !caller_sees(&c->caller, build_job_stack(job)))
        api_fail_with(c, ERR_NOTFOUND, "build not found on %s, which may have restarted; try again",
                      c->daemon->name);
    else if (build_job_read(job, &r->request, &reply) || clock_boot_ms() >= r->until_ms ||
             c->daemon->stopping)
        api_reply(c, &reply);
    else
        return;
    build_read_request_cleanup(&r->request);
    controller_end(r->controller);
}

static const struct controller_ops ops = {
    .step = read_output,
    .stop = read_output,
    .release = free,
};

void builds_read(struct api_call *c, const void *request)
{
    const struct build_read_request *asked = request;
    if (call_elsewhere(c, asked->node, asked, BUILD_WAIT_MS))
        return;
    struct reading *r = mem_alloc(1, sizeof(*r));
    *r = (struct reading){.call = c, .until_ms = clock_boot_ms() + BUILD_WAIT_MS};
    record_copy(&build_read_request_type, asked, &r->request);
    r->controller = controller_new(c->daemon, &ops, r);
    controller_wake(r->controller);
}

static void sweep(void *runtime)
{
    builder_sweep(runtime);
}

static void on_swept(void *runtime)
{
    (void)runtime;
}

void builds_sweep(struct daemon *d)
{
    daemon_job(d, POOL_IMAGES, sweep, on_swept, d->runtime);
}
