/* SPDX-License-Identifier: Apache-2.0 */
#include "store/git/undone_release.h"

#include "base/base.h"
#include "store/spec/auto_update.h"
#include "store/store.h"
#include "store/task/run_once.h"

struct history {
    struct revision *rows;
    size_t n;
    struct revision newest; /* borrows from the service */
};

static const struct revision *find(const struct history *h, int64_t revision)
{
    for (size_t i = 0; i < h->n; i++)
        if (h->rows[i].revision == revision)
            return &h->rows[i];
    return revision == h->newest.revision ? &h->newest : NULL;
}

static bool is_release(const struct revision *r)
{
    return str_equal(r->cause, CAUSE_DEPLOYED) || str_equal(r->cause, CAUSE_AUTO_UPDATE);
}

/* NULL: it is no longer in the history. */
static const struct revision *running_release(const struct history *h)
{
    const struct revision *r = &h->newest;
    while (r && !is_release(r)) {
        const int64_t target = cause_rollback_target(r->cause);
        r = find(h, target > 0 && target < r->revision ? target : r->revision - 1);
    }
    return r;
}

bool undone_release_find(struct store *store, const struct git_stack *row,
                         const struct service *service, struct undone_release *ret)
{
    struct history h = {.newest = {.revision = service->revision, .cause = service->cause}};
    int64_t rollback_index = 0;
    if (service->removed || !service_is_rolled_back(service))
        return false;
    store_list(store, TABLE_REVISION, BY_SERVICE_ID, service->id, &h.rows, &h.n);
    const struct revision *undone = &h.newest, *running = running_release(&h);
    while (undone && !is_release(undone)) {
        /* A revision gets its row when the next one replaces it. */
        const struct revision *before = find(&h, undone->revision - 1);
        if (before && rollback_index == 0 && cause_rollback_target(undone->cause) != 0)
            rollback_index = before->created_index;
        undone = before;
    }
    const bool found = undone && undone != running && rollback_index > row->applied_index;
    if (found) {
        *ret = (struct undone_release){
            .running_commit = str_copy(running ? str_or_empty(running->author.commit) : ""),
            .running_ms = running ? running->revision_ms : 0,
            .undone_ms = undone->revision_ms};
        record_copy(&spec_type, &undone->spec, &ret->spec);
    }
    record_free_list(&revision_type, h.rows, h.n);
    return found;
}

/* A service that has not changed for long has an older commit than the stack had. */
static void take_later_commit(struct store *store, const struct service *service,
                              struct undone_release *release)
{
    struct history h = {.newest = {.revision = service->revision,
                                   .cause = service->cause,
                                   .revision_ms = service->revision_ms,
                                   .author = service->author}};
    store_list(store, TABLE_REVISION, BY_SERVICE_ID, service->id, &h.rows, &h.n);
    const struct revision *running = running_release(&h);
    if (running && running->revision_ms > release->running_ms &&
        running->revision_ms < release->undone_ms) {
        free(release->running_commit);
        release->running_commit = str_copy(str_or_empty(running->author.commit));
        release->running_ms = running->revision_ms;
    }
    record_free_list(&revision_type, h.rows, h.n);
}

bool undone_release_find_any(struct store *store, const struct git_stack *row,
                             struct undone_release *ret)
{
    cleanup_of(stack) struct stack stack = {0};
    struct service *services;
    size_t n;
    bool found = false;
    if (!*str_or_empty(row->deployed) || store_find(store, TABLE_STACK, row->name, &stack) < 0)
        return false;
    store_list(store, TABLE_SERVICE, BY_STACK_ID, stack.id, &services, &n);
    for (size_t i = 0; i < n && !found; i++)
        found = undone_release_find(store, row, &services[i], ret);
    for (size_t i = 0; i < n && found; i++)
        take_later_commit(store, &services[i], ret);
    record_free_list(&service_type, services, n);
    return found;
}
