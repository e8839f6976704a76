/* SPDX-License-Identifier: Apache-2.0 */
/* The revisions that one change has made have the same time, so each such time is one deploy. */
#include "store/apply/deploy/lineup.h"

#include "base/base.h"
#include "store/spec/one_off.h"
#include "store/task/run_once.h"

struct lineage {
    const struct service *service;
    bool is_migration;
    struct revision *revisions; /* the service's own is the last */
    size_t n;
};

struct moment {
    int64_t at_ms;
    enum deploy_kind kind;
    const struct author *author;
};

static struct lineage read_lineage(struct store *store, const struct service *service)
{
    struct lineage lineage = {.service = service};
    const struct revision own = {.revision = service->revision,
                                 .spec = service->spec,
                                 .cause = service->cause,
                                 .revision_ms = service->revision_ms,
                                 .author = service->author,
                                 .unfinished = !rollout_is_settled(service->rollout) ||
                                               service->proof == PROOF_PENDING,
                                 .untried = service->proof == PROOF_UNTRIED};
    store_list(store, TABLE_REVISION, BY_SERVICE_ID, service->id, &lineage.revisions, &lineage.n);
    for (size_t i = 0; i < lineage.n; i++)
        lineage.revisions[i].unfinished = revision_is_unfinished(service, &lineage.revisions[i]);
    lineage.revisions = mem_resize(lineage.revisions, lineage.n + 1, sizeof(own));
    record_copy(&revision_type, &own, &lineage.revisions[lineage.n++]);
    return lineage;
}

static int by_time(const void *a, const void *b)
{
    const struct moment *x = a, *y = b;
    if (x->at_ms != y->at_ms)
        return x->at_ms > y->at_ms ? 1 : -1;
    return x->kind != y->kind ? (int)x->kind - (int)y->kind
                              : strcmp(str_or_empty(x->author->name), str_or_empty(y->author->name))
                                    ?: strcmp(str_or_empty(x->author->commit),
                                              str_or_empty(y->author->commit));
}

static bool find_kind(const struct revision *r, enum deploy_kind *ret)
{
    if (cause_is_rollback(r->cause))
        *ret = str_equal(r->author.name, AUTHOR_AUTO_ROLLBACK) ? KIND_AUTOMATIC_ROLLBACK
                                                               : KIND_ROLLBACK;
    else
        *ret = str_equal(r->cause, CAUSE_AUTO_UPDATE) ? KIND_AUTOMATIC_UPDATE : KIND_DEPLOY;
    return *ret != KIND_DEPLOY || str_equal(r->cause, CAUSE_DEPLOYED) || !*str_or_empty(r->cause);
}

/* The rollback of a stack was one change for each service, so rollbacks in a row count as one. */
static struct moment *list_moments(const struct lineage *lineages, size_t n, size_t *ret_n)
{
    struct moment *moments = NULL;
    size_t found = 0, kept = 0;
    enum deploy_kind kind;
    for (size_t i = 0; i < n; i++)
        for (size_t k = 0; k < lineages[i].n; k++) {
            const struct revision *r = &lineages[i].revisions[k];
            if (find_kind(r, &kind) || k == 0)
                ARRAY_ADD(moments, found) = (struct moment){r->revision_ms, kind, &r->author};
        }
    if (found > 1)
        qsort(moments, found, sizeof(*moments), by_time);
    for (size_t i = 0; i < found; i++)
        if (kept == 0 ||
            (moments[i].at_ms != moments[kept - 1].at_ms &&
             (moments[i].kind < KIND_ROLLBACK || moments[i].kind != moments[kept - 1].kind)))
            moments[kept++] = moments[i];
    *ret_n = kept;
    return moments;
}

/* Add the service as it was from @from_ms to just before @until_ms. Returns false if its revision
 * of that time is no longer kept. */
static bool add_service_then(const struct lineage *lineage, int64_t from_ms, int64_t until_ms,
                             struct deploy_record *record)
{
    const struct revision *first = NULL, *last = NULL;
    for (size_t i = 0; i < lineage->n && lineage->revisions[i].revision_ms < until_ms; i++) {
        last = &lineage->revisions[i];
        first = !first || last->revision_ms <= from_ms ? last : first;
    }
    if (!last)
        return lineage->revisions[0].revision <= 1;
    struct recorded_service *entry = &LIST_ADD(record->services);
    *entry = (struct recorded_service){.name = str_copy(lineage->service->name),
                                       .id = lineage->service->id,
                                       .revision = first->revision,
                                       .replicas = last->spec.replicas,
                                       .is_migration = lineage->is_migration,
                                       .completed = last->completed};
    record_copy(&spec_type, &last->spec, &entry->spec);
    if (last->unfinished && first->unfinished) /* whether it had failed or was replaced too soon */
        entry->trial = TRIAL_PENDING;
    else
        entry->trial = last->untried && first->untried ? TRIAL_SPARED : TRIAL_PASSED;
    return true;
}

static void give_files(const struct stack *stack, struct deploy_record *record)
{
    const struct recorded_files files = {.stored = stack->stored,
                                         .source = stack->source,
                                         .inputs = stack->inputs,
                                         .are_outdated = deploy_record_is_rollback(record)};
    record_copy(&recorded_files_type, &files, &record->files);
}

static struct deploy_history guess(const struct stack *stack, const struct deploy_record *now,
                                   const struct lineage *lineages, size_t n)
{
    struct deploy_history history = {0};
    size_t moments_n;
    cleanup_free struct moment *moments = list_moments(lineages, n, &moments_n);
    const size_t first = moments_n > DEPLOY_RECORDS_KEPT ? moments_n - DEPLOY_RECORDS_KEPT : 0;
    for (size_t i = first; i < moments_n; i++) {
        const struct deploy_record base = {.stack_id = stack->id,
                                           .stack = stack->name,
                                           .kind = moments[i].kind,
                                           .author = *moments[i].author,
                                           .project = stack->project,
                                           .networks = now->networks,
                                           .networks_n = now->networks_n,
                                           .volumes = now->volumes,
                                           .volumes_n = now->volumes_n,
                                           .created_ms = moments[i].at_ms};
        const int64_t until_ms = i + 1 < moments_n ? moments[i + 1].at_ms : INT64_MAX;
        struct deploy_record record;
        bool is_whole = true;
        record_copy(&deploy_record_type, &base, &record);
        for (size_t k = 0; k < n; k++)
            is_whole &= add_service_then(&lineages[k], moments[i].at_ms, until_ms, &record);
        if (!is_whole) {
            record_release(&deploy_record_type, &record);
            continue;
        }
        lineup_sort(&record);
        lineup_follow(&history, &record);
        ARRAY_ADD(history.records, history.n) = record;
    }
    /* The stack has the files of its last deploy, whatever came after that. */
    for (size_t i = history.n; i-- > 0;) {
        give_files(stack, &history.records[i]);
        if (history.records[i].kind == KIND_DEPLOY)
            break;
    }
    return history;
}

struct deploy_history lineup_guess_history(struct apply *apply, const struct stack *stack)
{
    cleanup_of(deploy_record) struct deploy_record now = lineup_take(apply, stack);
    struct service *services;
    size_t n, kept = 0;
    store_list(apply->store, TABLE_SERVICE, BY_STACK_ID, stack->id, &services, &n);
    cleanup_free struct lineage *lineages = mem_alloc(n, sizeof(*lineages));
    for (size_t i = 0; i < n; i++) {
        if (services[i].removed || one_off_applies(&services[i].spec))
            continue;
        lineages[kept] = read_lineage(apply->store, &services[i]);
        lineages[kept++].is_migration = service_is_migration(&services[i], services, n);
    }
    const struct deploy_history history = guess(stack, &now, lineages, kept);
    for (size_t i = 0; i < kept; i++)
        record_free_list(&revision_type, lineages[i].revisions, lineages[i].n);
    record_free_list(&service_type, services, n);
    return history;
}
