/* SPDX-License-Identifier: Apache-2.0 */
#include "node/automation/update/outdated.h"

#include "base/base.h"
#include "node/automation/update/architectures.h"
#include "node/cluster/call/call.h"
#include "node/common/controller.h"
#include "node/common/daemon.h"
#include "node/common/job_pools.h"
#include "node/security/auth/visible_rows.h"
#include "runtime/image/image_newer.h"

enum {
    WAIT_MS = 15000,
    KEEP_MS = 6 * 3600000,
    KEEP_FAILURE_MS = 300000,
};

/* What a registry says about one image. While @pending, the job owns what follows that. */
struct survey {
    struct survey *next;
    struct daemon *daemon;
    struct image_ref ref;
    struct architecture_needs usage;
    int64_t until_ms;
    bool pending;
    char digest[IMAGE_DIGEST_SIZE];
    bool moved_back; /* @digest is an older image */
    struct image_versions versions;
    struct err err;
};

struct inquiry {
    struct inquiry *next;
    struct api_call *call;
    struct controller *controller;
    struct outdated_reply reply;
    struct survey **awaited; /* for each of its images; NULL once that is described */
};

struct outdated {
    struct survey *surveys;
    struct inquiry *inquiries;
};

int outdated_ref(const struct spec *spec, struct image_ref *ret, struct err *err)
{
    const char *image = str_or_empty(spec->image);
    const char *running = strchr(str_or_empty(spec->image_digest), '@');
    if (image_ref_parse(image, ret, err) < 0)
        return err->code;
    if (*str_or_empty(spec->built.source))
        return err_set(err, ERR_UNSUPPORTED,
                       "no registry to check: the image was built by the cluster");
    if (spec->pull_policy == PULL_NEVER)
        return err_set(err, ERR_UNSUPPORTED,
                       "no registry to check: the service's pull_policy is never");
    if (!*ret->tag || image_digest_valid(image))
        return err_set(err, ERR_UNSUPPORTED,
                       "no tag to check: the image is referenced by digest only");
    if (running)
        str_fill(ret->digest, sizeof(ret->digest), running + 1);
    return 0;
}

/* Such as a commit hash: it neither moves nor has successors that we could tell. */
static bool is_opaque(const char *tag)
{
    return !image_tag_is_version(tag) && !image_tag_is_channel(tag);
}

/* Why "current" would say more than is known; NULL: it would not. */
static const char *doubt_of(const struct survey *s)
{
    if (s->err.code)
        return s->err.msg;
    if (is_opaque(s->ref.tag))
        return "cannot compare its tag with others: it is not a version";
    if (s->versions.undecided)
        return "cannot compare its tag with others: the highest ones are older images, or for "
               "other platforms";
    return *s->ref.digest ? NULL : "its tag was not resolved when it was deployed";
}

static void describe(const struct survey *s, struct outdated_image *image)
{
    const struct image_versions *v = &s->versions;
    const char *reason = doubt_of(s);
    image->moved = *s->digest && *s->ref.digest && !str_equal(s->digest, s->ref.digest);
    image->patch = str_copy(v->patch);
    image->minor = str_copy(v->minor);
    image->major = str_copy(v->major);
    image->reason = str_copy(reason);
    image->not_comparable = s->moved_back || v->undecided || is_opaque(s->ref.tag);
    image->state = (image->moved && !s->moved_back) || *v->patch || *v->minor || *v->major
                       ? FRESHNESS_OUTDATED
                   : reason ? FRESHNESS_UNKNOWN
                            : FRESHNESS_CURRENT;
}

static void answer(void *self)
{
    struct inquiry *q = self;
    struct inquiry **link = &q->call->daemon->outdated->inquiries;
    while (*link != q)
        link = &(*link)->next;
    *link = q->next;
    api_reply(q->call, &q->reply);
    record_release(&outdated_reply_type, &q->reply);
    free(q->awaited);
    controller_end(q->controller);
}

static void collect(struct inquiry *q)
{
    bool whole = true;
    for (size_t i = 0; i < q->reply.images_n; i++)
        if (q->awaited[i] && q->awaited[i]->pending)
            whole = false;
        else if (q->awaited[i])
            describe(steal(&q->awaited[i]), &q->reply.images[i]);
    if (whole)
        answer(q);
}

/* A tag that was deleted may still have successors. */
static void work(void *arg)
{
    struct survey *s = arg;
    struct daemon *d = s->daemon;
    struct err ignored;
    int rv = image_newer_digest(d->runtime, &s->ref, &d->giving_up, s->digest, &s->err);
    if (rv == 0 || rv == ERR_NOTFOUND)
        image_newer_versions(d->runtime, &s->ref, IMAGE_STEP_MAJOR, &s->usage, &d->giving_up,
                             &s->versions, rv == 0 ? &s->err : &ignored);
    bool is_update = true;
    if (s->err.code == 0 && *s->ref.digest && !str_equal(s->digest, s->ref.digest))
        image_newer_is_update(d->runtime, &s->ref, s->digest, &s->usage, &d->giving_up, &is_update,
                              &s->err);
    if (!is_update)
        str_fill(s->digest, sizeof(s->digest), s->ref.digest);
    if (s->err.code == 0 && !str_equal(s->digest, s->ref.digest))
        s->moved_back = image_newer_check_moved(d->runtime, &s->ref, s->digest, &d->giving_up,
                                                &s->err) == ERR_CONFLICT;
}

static void on_surveyed(void *arg)
{
    struct survey *s = arg;
    s->pending = false;
    s->until_ms = clock_boot_ms() + (s->err.code && !s->moved_back ? KEEP_FAILURE_MS : KEEP_MS);
    for (struct inquiry *q = s->daemon->outdated->inquiries, *next; q; q = next) {
        next = q->next;
        collect(q);
    }
}

static bool is_same(const struct image_ref *a, const struct image_ref *b)
{
    return str_equal(a->digest, b->digest) && str_equal(a->tag, b->tag) &&
           str_equal(a->repository, b->repository) && str_equal(a->registry, b->registry);
}

/* NULL: there is none yet, and we may not ask. */
static struct survey *survey_of(struct daemon *d, const struct service *service,
                                const struct image_ref *ref, bool cached, bool may_ask)
{
    struct survey **link = &d->outdated->surveys;
    struct architecture_needs usage;
    architectures_of_service(d->store, service, &usage);
    while (*link &&
           !(is_same(&(*link)->ref, ref) && memcmp(&(*link)->usage, &usage, sizeof(usage)) == 0))
        link = &(*link)->next;
    if (!may_ask || (*link && (cached || (*link)->pending)))
        return *link;
    if (!*link)
        *link = mem_alloc(1, sizeof(**link));
    **link = (struct survey){
        .next = (*link)->next, .daemon = d, .ref = *ref, .usage = usage, .pending = true};
    daemon_job(d, POOL_UPDATES, work, on_surveyed, *link);
    return *link;
}

static void forget_until(struct outdated *o, int64_t now_ms)
{
    for (struct survey **link = &o->surveys, *s; (s = *link);) {
        if (s->pending || s->until_ms > now_ms) {
            link = &s->next;
        } else {
            *link = s->next;
            free(s);
        }
    }
}

/* Any other image may have come from an archive: its name is private, and a stranger may own it in
 * the registry. A deploy learns the architectures only from a registry that has the image. */
static bool is_from_registry(const struct spec *spec)
{
    return *str_or_empty(spec->image_architectures) || spec->pull_policy == PULL_ALWAYS ||
           *str_or_empty(spec->auto_update.schedule);
}

static void add_service(struct inquiry *q, const struct service *s, bool cached, bool named)
{
    struct image_ref ref;
    struct err err;
    struct survey *survey = NULL;
    bool may_ask = is_from_registry(&s->spec) || (named && !cached);
    if (outdated_ref(&s->spec, &ref, &err) == 0 &&
        !(survey = survey_of(q->call->daemon, s, &ref, cached, may_ask)))
        err_set(&err, ERR_UNSUPPORTED,
                "not checked, because the image may come from 'docker load'; run 'wherry image "
                "outdated %s.%s' to query %.100s",
                s->stack, s->name, ref.registry);
    q->awaited[q->reply.images_n] = survey;
    q->reply.images[q->reply.images_n++] =
        (struct outdated_image){.stack = str_copy(s->stack),
                                .service = str_copy(s->name),
                                .image = str_copy(s->spec.image),
                                .state = survey ? FRESHNESS_PENDING : FRESHNESS_UNKNOWN,
                                .reason = survey ? NULL : str_copy(err.msg)};
}

static const struct controller_ops ops = {
    .step = answer,
    .stop = answer,
    .release = free,
};

void outdated_serve(struct api_call *c, const struct outdated_request *request)
{
    struct daemon *d = c->daemon;
    const char *name = str_or_empty(request->name);
    struct service *services;
    size_t n;
    /* A viewer must not use up the cluster's allowance at a registry. */
    bool cached = request->cached || (!c->caller.trusted && c->caller.token.role == TOKEN_VIEWER);
    if (d->stopping) {
        api_fail_with(c, ERR_UNAVAILABLE, "this node is shutting down");
        return;
    }
    if (!d->outdated)
        d->outdated = mem_alloc(1, sizeof(*d->outdated));
    forget_until(d->outdated, clock_boot_ms());
    visible_rows_list(d->store, &c->caller, TABLE_SERVICE, &services, &n);
    struct inquiry *q = mem_alloc(1, sizeof(*q));
    *q = (struct inquiry){.next = d->outdated->inquiries,
                          .call = c,
                          .reply.images = mem_alloc(n, sizeof(*q->reply.images)),
                          .awaited = mem_alloc(n, sizeof(struct survey *))};
    d->outdated->inquiries = q;
    for (size_t i = 0; i < n; i++) {
        const struct service *s = &services[i];
        cleanup_free char *title = str_printf("%s.%s", s->stack, s->name);
        if (!s->removed && (!*name || str_equal(name, s->stack) || str_equal(name, title)))
            add_service(q, s, cached, *name != '\0');
    }
    record_free_list(&service_type, services, n);
    q->controller = controller_new(d, &ops, q);
    controller_wake_in(q->controller, WAIT_MS);
    collect(q);
}

void outdated_free(struct outdated *o)
{
    if (o)
        forget_until(o, INT64_MAX);
    free(o);
}
