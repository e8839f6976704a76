/* SPDX-License-Identifier: Apache-2.0 */
/* The API methods for pushing images. Those for blobs are in receive_blob.c, and the one for the
 * manifest is in store_pushed_manifest.c. */
#include "node/image/registry/push.h"

#include "base/base.h"
#include "base/reason.h"
#include "node/cluster/call/call.h"
#include "node/cluster/member/daemon_state_for_membership.h"
#include "node/cluster/member/propose.h"
#include "node/cluster/peers/exchange.h"
#include "node/common/daemon.h"
#include "node/common/job_pools.h"
#include "node/image/local/blobs.h"
#include "node/image/local/daemon_state_for_images.h"
#include "node/image/registry/holders.h"
#include "runtime/image/image_adopt.h"
#include "runtime/image/image_catalog.h"
#include "store/level.h"

enum {
    MEMBERS_MS = 10000,
};

struct work {
    struct api_call *call;
    struct daemon *daemon;
    bool for_member;
    void *request;       /* owned; also the reply, which is empty or the offer filled in */
    struct pushed *rows; /* that are removed */
    size_t rows_n;
    struct err err;
};

bool push_admit(struct api_call *c)
{
    struct daemon *d = c->daemon;
    if (d->stopping)
        api_fail_with(c, ERR_UNAVAILABLE, "this node is shutting down");
    else if (d->witness)
        api_fail_with(c, ERR_UNAVAILABLE, "%s is a witness and has no images: use another node",
                      d->name);
    else if (store_level(d->store) < PUSHED_LEVEL)
        api_fail_with(c, ERR_UNSUPPORTED,
                      "pushing images requires all nodes to be upgraded; see 'wherry node ls' for "
                      "their versions");
    else
        return true;
    return false;
}

bool push_goes_on(void *daemon, const char *text)
{
    (void)text;
    return !atomic_load(&((struct daemon *)daemon)->giving_up);
}

static struct work *work_new(struct api_call *c, const void *request)
{
    struct work *w = mem_alloc(1, sizeof(*w));
    *w = (struct work){.call = c, .daemon = c->daemon, .for_member = c->from != 0};
    w->request = mem_alloc(1, c->verb->request->size);
    record_copy(c->verb->request, request, w->request);
    return w;
}

static void on_done(void *arg)
{
    struct work *w = arg;
    const struct verb *verb = w->call->verb;
    if (w->err.code != 0)
        api_fail(w->call, &w->err);
    else
        api_reply(w->call, verb->reply == verb->request ? w->request : &(struct empty){0});
    record_free_list(verb->request, w->request, 1);
    record_free_list(&pushed_type, w->rows, w->rows_n);
    free(w);
}

void push_login(struct api_call *c, const void *request)
{
    const struct push_login_request *r = request;
    if (r->writes && !c->caller.trusted && c->caller.token.role == TOKEN_VIEWER)
        api_fail_with(c, ERR_DENIED, "a viewer token can only pull; log in with a deployer token");
    else if (push_admit(c))
        api_reply(c, &(struct empty){0});
}

void push_list(struct api_call *c, const void *request)
{
    struct pushed *rows;
    size_t n;
    (void)request;
    pushed_list(c->daemon->store, "", &rows, &n);
    struct push_list_reply reply = {.images = mem_alloc(n, sizeof(*reply.images))};
    for (size_t i = 0; i < n; i++)
        if (!strchr(rows[i].name, '@'))
            reply.images[reply.images_n++] =
                (struct pushed_image){rows[i].name, rows[i].digest, rows[i].architectures,
                                      rows[i].size_bytes, rows[i].pushed_ms};
    api_reply(c, &reply);
    free(reply.images);
    record_free_list(&pushed_type, rows, n);
}

/* --- layers ----------------------------------------------------------------------------------- */

/* The smallest blob counts, so that the answer does not depend on who was asked. */
static void on_layer(void *arg, const char *diff_id, const struct image_blob *blob,
                     const char *compression)
{
    struct push_offer *offer = arg;
    for (size_t i = 0; i < offer->layers_n; i++) {
        struct push_layer *l = &offer->layers[i];
        if (!str_equal(l->diff_id, diff_id) || (l->size > 0 && l->size <= blob->size))
            continue;
        free(l->digest);
        free(l->compression);
        l->digest = str_copy(blob->digest);
        l->compression = str_copy(compression);
        l->size = blob->size;
    }
}

static void work_offer(void *arg)
{
    struct work *w = arg;
    struct exchange *x = exchange_open(blobs_exchanges(w->daemon->images->blobs));
    if (!w->for_member)
        exchange_ask(x, 0, 0, "push.offer", &push_offer_type, w->request, MEMBERS_MS);
    image_each_layer(w->daemon->runtime, on_layer, w->request);
    for (struct exchange_answer *a; (a = exchange_next(x, MEMBERS_MS));) {
        cleanup_of(push_offer) struct push_offer theirs = {0};
        if (a->err.code == 0)
            record_decode(&push_offer_type, a->body.data, a->body.len, false, &theirs, &a->err);
        for (size_t i = 0; i < theirs.layers_n; i++) {
            const struct push_layer *l = &theirs.layers[i];
            struct image_blob blob = {.size = l->size};
            if (l->size > 0 && str_fill(blob.digest, sizeof(blob.digest), str_or_empty(l->digest)))
                on_layer(w->request, l->diff_id, &blob, l->compression);
        }
        exchange_answer_free(a);
    }
    exchange_close(x);
}

void push_offer(struct api_call *c, const void *request)
{
    const struct push_offer *r = request;
    struct image_ref ref;
    struct err err;
    const struct change_pushed_add planned = {.manifest.name = r->name};
    if (image_ref_parse(str_or_empty(r->name), &ref, &err) < 0 ||
        rights_check_change(c->daemon->store, &c->caller, CHANGE_PUSHED_ADD, &planned, &err) < 0)
        api_fail(c, &err);
    else if (r->layers_n > IMAGE_LAYERS_MAX)
        api_fail_with(c, ERR_TOOBIG, "the image has too many layers (limit %d)", IMAGE_LAYERS_MAX);
    else if (push_admit(c)) /* apart, so that two nodes never wait for each other's threads */
        daemon_job(c->daemon, c->from ? POOL_CALLS : POOL_PUSHES, work_offer, on_done,
                   work_new(c, r));
}

/* --- between nodes ---------------------------------------------------------------------------- */

static void work_keep(void *arg)
{
    struct work *w = arg;
    const struct name_request *r = w->request;
    const struct image_listener listener = {"push", push_goes_on, w->daemon};
    struct image_adopted adopted;
    image_adopt(w->daemon->runtime, str_or_empty(r->name), &listener, &adopted, &w->err);
}

void push_keep(struct api_call *c, const void *request)
{
    if (push_admit(c))
        daemon_job(c->daemon, POOL_IMAGES, work_keep, on_done, work_new(c, request));
}

static void work_rename(void *arg)
{
    struct work *w = arg;
    const struct name_request *r = w->request;
    image_catalog_follow(w->daemon->runtime, str_or_empty(r->name), &w->err);
}

void push_rename(struct api_call *c, const void *request)
{
    if (push_admit(c))
        daemon_job(c->daemon, POOL_CALLS, work_rename, on_done, work_new(c, request));
}

void push_rename_everywhere(struct daemon *d, char *name)
{
    struct exchange *x = exchange_open(blobs_exchanges(d->images->blobs));
    exchange_ask(x, 0, 0, "push.rename", &name_request_type, &(struct name_request){.name = name},
                 MEMBERS_MS);
    image_catalog_follow(d->runtime, name, &(struct err){0});
    for (struct exchange_answer *a; (a = exchange_next(x, MEMBERS_MS));)
        exchange_answer_free(a);
    exchange_close(x);
}

/* --- remove ----------------------------------------------------------------------------------- */

static void work_remove(void *arg)
{
    struct work *w = arg;
    for (size_t i = 0; i < w->rows_n; i++)
        push_rename_everywhere(w->daemon, w->rows[i].name);
}

static void on_removed(void *arg, const struct change_result *result)
{
    struct work *w = arg;
    w->err = result->err;
    if (w->err.code == 0 && !w->daemon->stopping)
        daemon_job(w->daemon, POOL_PUSHES, work_remove, on_done, w);
    else
        on_done(w);
}

void push_remove(struct api_call *c, const void *request)
{
    const char *given = str_or_empty(((const struct name_request *)request)->name);
    struct daemon *d = c->daemon;
    struct image_ref ref;
    size_t n;
    if (!push_admit(c))
        return;
    struct work *w = work_new(c, request);
    if (image_ref_parse(given, &ref, &w->err) < 0) {
        on_done(w);
        return;
    }
    cleanup_free char *name = image_ref_key(&ref);
    cleanup_free char *repository = str_printf("%s/%s", ref.registry, ref.repository);
    pushed_list(d->store, repository, &w->rows, &n);
    for (size_t i = 0; i < n; i++) {
        struct pushed row = w->rows[i];
        if (str_equal(row.name, name) ||
            (row.name[strlen(repository)] == ':' && str_equal(row.digest, ref.digest)))
            w->rows[w->rows_n++] = row;
        else
            pushed_cleanup(&row);
    }
    if (w->rows_n == 0) {
        err_set_reason(&w->err, ERR_NOTFOUND, REASON_NO_SUCH_IMAGE, given,
                       "no such pushed image: %.150s (see 'wherry image ls --pushed')", given);
        on_done(w);
        return;
    }
    propose_change_for(d->member->propose, &c->caller, CHANGE_PUSHED_REMOVE,
                       &(struct change_pushed_remove){&name, 1, store_index(d->store)}, NULL,
                       PROPOSE_TIMEOUT_MS, on_removed, w);
}
