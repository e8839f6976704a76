/* SPDX-License-Identifier: Apache-2.0 */
#include "node/plan/deploy_news.h"

#include "base/base.h"
#include "base/reason.h"
#include "cluster/api/api.h"
#include "store/git/undone_release.h"
#include "store/spec/spec_change.h"
#include "store/store.h"

enum news {
    SAME,
    REPEATS_UNDONE,
    NEW,
};

static bool has_same_bits(const struct spec *a, const struct spec *b)
{
    return str_equal(str_or_empty(a->image_digest), str_or_empty(b->image_digest));
}

/* With @any_bits it does not matter what the image's tag stands for. */
static bool is_alike(const struct spec *given, const struct spec *stored, bool any_bits)
{
    struct spec like = *given; /* borrows */
    like.restarts = stored->restarts;
    like.restart.implicit = stored->restart.implicit;
    like.built = stored->built;
    like.image_architectures = stored->image_architectures;
    if (any_bits)
        like.image_digest = stored->image_digest;
    return spec_change(stored, &like) <= SPEC_SCALED;
}

static enum news judge(struct store *store, const struct git_stack *row, enum deploy_when when,
                       const struct deploy_spec *service)
{
    const struct spec *given = &service->spec;
    cleanup_of(service) struct service now = {0};
    cleanup_of(undone_release) struct undone_release undone = {0};
    if (store_find_service(store, row->name, service->name, &now) < 0 || now.removed)
        return when == DEPLOY_IF_NEW_IMAGE ? SAME : NEW;
    const bool is_undone = undone_release_find(store, row, &now, &undone);
    if (when == DEPLOY_IF_NEW_IMAGE)
        return has_same_bits(given, &now.spec) || (is_undone && has_same_bits(given, &undone.spec))
                   ? SAME
                   : NEW;
    /* A tag that is not looked up again has kept the digest that the rollback brought back. */
    const bool kept_bits = !*str_or_empty(given->built.source) && has_same_bits(given, &now.spec);
    if (is_undone && !is_alike(given, &undone.spec, kept_bits))
        return NEW; /* the commit changes it, if only back to what runs */
    return is_alike(given, &now.spec, false) ? SAME : is_undone ? REPEATS_UNDONE : NEW;
}

static bool prunes_any(struct store *store, const struct deploy_request *r)
{
    cleanup_of(stack) struct stack stack = {0};
    struct service *services;
    size_t n, kept = 0;
    if (!r->prune || store_find(store, TABLE_STACK, r->name, &stack) < 0)
        return false;
    store_list(store, TABLE_SERVICE, BY_STACK_ID, stack.id, &services, &n);
    for (size_t i = 0; i < n; i++)
        kept += !services[i].removed;
    record_free_list(&service_type, services, n);
    return kept > r->services_n + r->keep_n;
}

int deploy_news_check(struct store *store, const struct deploy_request *r, struct err *err)
{
    cleanup_of(git_stack) struct git_stack row = {0};
    enum news most = SAME;
    if (r->when == DEPLOY_ALWAYS ||
        store_find(store, TABLE_GIT_STACK, str_or_empty(r->name), &row) < 0 ||
        !*str_or_empty(row.deployed) || *str_or_empty(row.yielded))
        return 0;
    for (size_t i = 0; i < r->services_n && most != NEW; i++) {
        const enum news news = judge(store, &row, r->when, &r->services[i]);
        most = news > most ? news : most;
    }
    if (r->when == DEPLOY_IF_NEW_IMAGE ? most == NEW
                                       : most != REPEATS_UNDONE || prunes_any(store, r))
        return 0;
    return err_set_reason(err, ERR_EXISTS, REASON_NOTHING_NEW, r->name,
                          "this commit has nothing new for stack %s, so it is not deployed",
                          r->name);
}
