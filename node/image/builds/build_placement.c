/* SPDX-License-Identifier: Apache-2.0 */
/* build.find: which images exist already, and which node should build the others. */
#include "node/image/builds/builds.h"

#include "base/base.h"
#include "cluster/api/api_build.h"
#include "node/cluster/call/call.h"
#include "node/cluster/call/elsewhere.h"
#include "node/cluster/peers/exchange.h"
#include "node/common/daemon.h"
#include "node/common/job_pools.h"
#include "node/image/local/blobs.h"
#include "node/image/local/daemon_state_for_images.h"
#include "runtime/builder/builder.h"
#include "runtime/common/peers.h"
#include "runtime/common/tool_version.h"
#include "runtime/image/image.h"

enum {
    WISHES_MAX = 1000,
    MEMBERS_MS = 5000,
    REGISTRIES_MS = 10000, /* no further registry is asked after this */
    ROOMY_BYTES = 2000 << 20,
};

/* What makes a node suitable, the most important first. Below these, its MiB of memory count. */
#define RANK_ROOMY  (1LL << 43)
#define RANK_ACTIVE (1LL << 42)
#define RANK_CALLER (1LL << 41) /* the command runs on it */
#define RANK_CACHE  (1LL << 40)

/* What the stack runs under a wish's name. */
struct deployed {
    bool exists;
    struct build_result result; /* zeroed: we did not build it */
};

struct search {
    struct api_call *call; /* loop only */
    struct runtime *runtime;
    struct exchanges *exchanges;
    const char *self;
    int64_t rank;
    bool may_ask; /* registries */
    struct build_find_request request;
    struct deployed *deployed;
    struct build_find_reply reply;
};

static bool has_image(struct runtime *rt, const char *name)
{
    const char *digest = strstr(str_or_empty(name), "@sha256:");
    struct image image = {0};
    struct err err;
    bool has = name && image_find(rt, digest ? digest + 1 : name, &image, &err) == 0;
    image_release(&image);
    return has;
}

static void add_result(struct build_found *found, const struct build_result *result)
{
    record_copy(&build_result_type, result, &LIST_ADD(found->results));
}

static void look_here(const struct search *s, const struct build_wish *wish,
                      struct build_found *found)
{
    cleanup_of(build_result) struct build_result last = {0};
    cleanup_free char *platform = builder_platform(wish->platforms, wish->platforms_n);
    int64_t room = builder_room(s->runtime);
    bool before = builder_last(s->runtime, s->request.stack, str_or_empty(wish->image), &last);
    if (before && has_image(s->runtime, last.image))
        add_result(found, &last);
    found->has_deployed = has_image(s->runtime, wish->deployed);
    found->foreign = wish->may_pull && has_image(s->runtime, wish->image);
    if (*str_or_empty(s->request.node) && !str_equal(s->request.node, s->self))
        return;
    struct err too_old;
    if (!platform) {
        found->problem = str_printf("the platform of %s is not %.40s", s->self,
                                    str_or_empty(wish->platforms[0]));
    } else if (builder_lacks()) {
        found->problem = str_printf("%s is missing %s (apt install buildah slirp4netns)", s->self,
                                    builder_lacks());
    } else if (tool_version_check(TOOL_BUILDAH, &too_old) < 0) {
        found->problem = str_printf("on %s, %s", s->self, too_old.msg);
    } else if (room <= 0) {
        found->problem = str_printf("the disk of %s is nearly full", s->self);
    } else {
        found->node = str_copy(s->self);
        found->platform = steal(&platform);
        found->rank = s->rank + (room > ROOMY_BYTES ? RANK_ROOMY : 0) + (before ? RANK_CACHE : 0) +
                      (builder_defaults().memory_bytes >> 20);
    }
}

static void merge(struct build_found *all, struct build_found *one)
{
    for (size_t i = 0; i < one->results_n; i++)
        add_result(all, &one->results[i]);
    all->has_deployed |= one->has_deployed;
    all->foreign |= one->foreign;
    if (one->rank > all->rank) {
        free(all->node);
        free(all->platform);
        all->node = steal(&one->node);
        all->platform = steal(&one->platform);
        all->rank = one->rank;
    }
    if (one->problem) {
        cleanup_free char *before = all->problem;
        all->problem = str_printf("%s%s%s", str_or_empty(before), before ? ", " : "", one->problem);
    }
}

static void hear_members(struct search *s, struct exchange *x)
{
    for (struct exchange_answer *a; (a = exchange_next(x, MEMBERS_MS));) {
        cleanup_of(build_find_reply) struct build_find_reply reply = {0};
        if (a->err.code == 0)
            record_decode(&build_find_reply_type, a->body.data, a->body.len, false, &reply,
                          &a->err);
        for (size_t i = 0; i < reply.found_n && i < s->reply.found_n; i++)
            merge(&s->reply.found[i], &reply.found[i]);
        exchange_answer_free(a);
    }
}

static void conclude(struct search *s, size_t i, int64_t until_ms)
{
    const struct build_wish *wish = &s->request.wishes[i];
    const struct deployed *deployed = &s->deployed[i];
    struct build_found *found = &s->reply.found[i];
    char digest[DIGEST_TEXT];
    struct err err;
    bool built = deployed->result.source || found->results_n > 0;
    if (found->has_deployed)
        add_result(found, &deployed->result);
    if (built || !wish->may_pull)
        found->foreign = false;
    else if (!found->foreign)
        found->foreign = deployed->exists ||
                         (s->may_ask && !wish->no_registry && clock_boot_ms() < until_ms &&
                          image_resolve(s->runtime, str_or_empty(wish->image), digest, &err) == 0);
}

static void work(void *arg)
{
    struct search *s = arg;
    struct exchange *x = s->request.own ? NULL : exchange_open(s->exchanges);
    s->request.own = true;
    if (x)
        exchange_ask(x, 0, 0, "build.find", &build_find_request_type, &s->request, MEMBERS_MS);
    for (size_t i = 0; i < s->request.wishes_n; i++)
        look_here(s, &s->request.wishes[i], &s->reply.found[i]);
    if (!x)
        return;
    hear_members(s, x);
    exchange_close(x);
    int64_t until_ms = clock_boot_ms() + REGISTRIES_MS;
    for (size_t i = 0; i < s->request.wishes_n; i++)
        conclude(s, i, until_ms);
}

static void on_done(void *arg)
{
    struct search *s = arg;
    api_reply(s->call, &s->reply);
    for (size_t i = 0; i < s->request.wishes_n; i++)
        build_result_cleanup(&s->deployed[i].result);
    build_find_request_cleanup(&s->request);
    build_find_reply_cleanup(&s->reply);
    free(s->deployed);
    free(s);
}

static void find_deployed(struct store *store, const char *stack, struct build_wish *wish,
                          struct deployed *ret)
{
    cleanup_free char *name = str_printf("%s.%s", stack, str_or_empty(wish->service));
    cleanup_of(service) struct service service = {0};
    const struct spec *spec = &service.spec;
    free(steal(&wish->deployed));
    ret->exists = store_find(store, TABLE_SERVICE, name, &service) == 0 && !service.removed &&
                  str_equal(spec->image, wish->image);
    if (!ret->exists || !*str_or_empty(spec->built.source))
        return;
    struct build_result result = {spec->built.source, spec->image_digest, spec->platform,
                                  spec->built.at_ms, spec->built.whole_context};
    record_copy(&build_result_type, &result, &ret->result);
    wish->deployed = str_copy(spec->image_digest);
}

/* A witness has no images: it has another node answer. */
static bool pass_on(struct api_call *c, const void *request)
{
    struct node *nodes;
    size_t n;
    int64_t other = 0;
    store_list(c->daemon->store, TABLE_NODE, BY_NONE, 0, &nodes, &n);
    for (size_t i = 0; i < n && !other; i++)
        other = !nodes[i].witness && nodes[i].status == NODE_UP ? nodes[i].id : 0;
    record_free_list(&node_type, nodes, n);
    return other && call_goes_on(c, other, request, BUILD_FIND_MS);
}

void builds_find(struct api_call *c, const void *request)
{
    const struct build_find_request *r = request;
    struct daemon *d = c->daemon;
    cleanup_of(node) struct node self = {0};
    if ((d->witness && pass_on(c, r)) || !builds_admit(c, r->stack))
        return;
    if (r->wishes_n > WISHES_MAX) {
        api_fail_with(c, ERR_TOOBIG, "too many images to build in one stack (limit %d)",
                      WISHES_MAX);
        return;
    }
    bool active =
        store_get(d->store, TABLE_NODE, d->id, &self) == 0 && self.availability == AVAILABLE_ACTIVE;
    struct search *s = mem_alloc(1, sizeof(*s));
    *s =
        (struct search){.call = c,
                        .runtime = d->runtime,
                        .exchanges = blobs_exchanges(d->images->blobs),
                        .self = d->name,
                        .rank = (active ? RANK_ACTIVE : 0) + (c->local ? RANK_CALLER : 0),
                        .may_ask = c->caller.trusted || c->caller.token.role != TOKEN_VIEWER,
                        .deployed = mem_alloc(r->wishes_n, sizeof(struct deployed)),
                        .reply = {mem_alloc(r->wishes_n, sizeof(struct build_found)), r->wishes_n}};
    record_copy(&build_find_request_type, r, &s->request);
    for (size_t i = 0; i < r->wishes_n && !r->own; i++)
        find_deployed(d->store, r->stack, &s->request.wishes[i], &s->deployed[i]);
    /* Apart, so that two nodes who ask each other never wait for each other's threads. */
    daemon_job(d, r->own ? POOL_BLOBS : POOL_REGISTRIES, work, on_done, s);
}
