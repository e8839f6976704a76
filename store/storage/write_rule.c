/* SPDX-License-Identifier: Apache-2.0 */
#include "store/storage/write_rule.h"

#include "base/base.h"
#include "store/replication/replication.h"
#include "store/store.h"

#include <stdarg.h>

__attribute__((format(printf, 3, 4))) static void
refuse_write(struct write_answer *answer, enum write_refusal refusal, const char *fmt, ...)
{
    va_list args;
    if (refusal <= answer->refusal)
        return;
    answer->refusal = refusal;
    va_start(args, fmt);
    vsnprintf(answer->cause, sizeof(answer->cause), fmt, args);
    va_end(args);
}

/* --- the current copy ------------------------------------------------------------------------- */

enum write_refusal write_rule_of_volume(const struct volume *volume, int64_t node_id)
{
    if (volume->home_node_id != node_id && (volume->home_node_id || volume_is_replicated(volume)))
        return WRITE_NOT_HOME;
    return replication_holds_tasks(volume) ? WRITE_HELD : WRITE_ALLOWED;
}

static void check_volume_home(const struct volume *volume, const struct write_claim *claim,
                              struct write_answer *answer)
{
    /* A global service has a volume on each node. In a live move, both tasks exist while the home
     * changes, and the move decides which of them runs. */
    if (!volume_is_replicated(volume) &&
        (mode_is_global(claim->spec->mode) || task_moves_live(claim->task)))
        return;
    const enum write_refusal refusal = write_rule_of_volume(volume, claim->task->node_id);
    const char *awaited = replication_holds_tasks(volume);
    answer->is_replicated |= refusal != WRITE_ALLOWED && volume_is_replicated(volume);
    if (awaited)
        refuse_write(answer, refusal, "waiting for volume %s to %s", volume->name, awaited);
    else
        refuse_write(answer, refusal, "volume %s is on another node", volume->name);
}

/* Placing a task makes its node a home, so this finds a home that has moved since. A task that has
 * run has data of its own at that path, as those of releases without homes do. */
static void check_path_home(const struct dataset *path, const struct task *task,
                            struct write_answer *answer)
{
    bool is_elsewhere = false;
    if (path->on_drain != ON_DRAIN_WAIT || task->id == 0 || task->run > 0)
        return;
    for (size_t i = 0; i < path->copies_n; i++) {
        const struct node *node = dataset_copy_node(&path->copies[i]);
        if (node && node->id == task->node_id)
            return;
        is_elsewhere |= !path->copies[i].is_unwritten;
    }
    if (is_elsewhere)
        refuse_write(answer, WRITE_NOT_HOME, "the data in %s is on another node", path->name);
}

/* --- other writers ---------------------------------------------------------------------------- */

static void check_slot_writer(const struct dataset *slot, const struct task *task,
                              const struct task *other, struct write_answer *answer)
{
    const struct node *home = dataset_home(slot);
    if (!slot->slot || (home && home->id == task->node_id &&
                        slot->slot->current.generation == task->volume_generation))
        return;
    if (other->service_id == task->service_id && other->slot == task->slot &&
        other->id != task->live.other_task && slot->slot->current.targets_n > 0)
        refuse_write(answer, WRITE_PREDECESSOR, "the previous task has yet to release its volumes");
}

bool write_rule_is_superseded(const struct task *task, const struct spec *spec,
                              const struct task *tasks, size_t n)
{
    for (size_t i = 0; i < n; i++)
        if (tasks[i].slot == task->slot && tasks[i].node_id != task->node_id &&
            tasks[i].desired != DESIRED_READY && tasks[i].id > task->id)
            return spec->single || spec_writes_storage(spec);
    return false;
}

static char *locate_in_store(const void *store, const char *name)
{
    cleanup_of(volume) struct volume volume = {0};
    return store_find((struct store *)(uintptr_t)store, TABLE_VOLUME, name, &volume) == 0
               ? storage_locate(&volume)
               : NULL;
}

static char *locate_in_index(const void *index, const char *name)
{
    const struct volume *volume = data_index_volume(index, name);
    return volume ? storage_locate(volume) : NULL;
}

struct volume_finder volume_finder_of(struct store *store)
{
    return (struct volume_finder){locate_in_store, store};
}

struct volume_finder volume_finder_of_index(const struct data_index *index)
{
    return (struct volume_finder){locate_in_index, index};
}

static bool share_storage(struct volume_finder volumes, const struct spec *a, const struct spec *b)
{
    cleanup_free char *storage = storage_written_by_both(volumes, a, b);
    return storage != NULL;
}

/* Returns true if the service of @other wrote to the storage of @old when the revision of @old was
 * last current. The row of a revision is created when the next one replaces it. */
static bool were_deployed_together(struct volume_finder volumes, const struct write_claim *old,
                                   const struct write_claim *other)
{
    const struct revision *then = NULL;
    int64_t replaced_index = INT64_MAX;
    for (size_t i = 0; i < old->revisions_n; i++)
        if (old->revisions[i].service_id == old->service->id &&
            old->revisions[i].revision == old->task->revision)
            replaced_index = old->revisions[i].created_index;
    for (size_t i = 0; i < other->revisions_n; i++) {
        const struct revision *r = &other->revisions[i];
        if (r->service_id == other->service->id && r->created_index >= replaced_index &&
            (!then || r->revision < then->revision))
            then = r;
    }
    return other->service->created_index < replaced_index && !(then && then->removed) &&
           share_storage(volumes, old->spec, then ? &then->spec : &other->service->spec);
}

/* Returns true if a deploy has taken storage from the service of @old, and given it to @heir. */
static bool passes_to(struct volume_finder volumes, const struct write_claim *old,
                      const struct write_claim *heir)
{
    return !share_storage(volumes, &old->service->spec, heir->spec) &&
           !were_deployed_together(volumes, old, heir);
}

bool write_rule_is_heir(const struct service *service, const char *name)
{
    for (size_t i = 0; i < service->heirs_n; i++)
        if (str_equal(service->heirs[i], name))
            return true;
    return false;
}

/* Returns true if @other is a removed sidecar that goes on until @claim's pod has replaced its own.
 * A service that is new, and no container of a manifest, may wait for that. */
static bool outlasts_start(const struct write_claim *claim, const struct write_claim *other)
{
    const struct spec *spec = claim->spec;
    const char *partner = other->spec->network_of;
    if (!other->service->removed || !other->spec->sidecar || other->task->desired != DESIRED_RUN ||
        !str_equal(claim->task->stack, other->task->stack))
        return false;
    return str_equal(claim->task->service, partner) ||
           (spec->sidecar && str_equal(spec->network_of, partner) &&
            (claim->service->created_index < other->service->modified_index ||
             *str_or_empty(spec->lifecycle.pod.namespace)));
}

static void check_other_service(struct volume_finder volumes, const struct datasets *data,
                                const struct write_claim *claim, const struct write_claim *other,
                                struct write_answer *answer)
{
    const struct task *task = claim->task, *theirs = other->task;
    if (theirs->service_id == task->service_id || outlasts_start(claim, other) ||
        (theirs->node_id != task->node_id && !datasets_have_shared(data)))
        return;
    cleanup_free char *storage = storage_written_by_both(volumes, claim->spec, other->spec);
    if (!storage)
        return;
    const bool is_heir = str_equal(task->stack, theirs->stack) && theirs->desired == DESIRED_END &&
                         write_rule_is_heir(other->service, task->service);
    /* The deploy that removed an heir may have given the storage back to the one it waited for. */
    const bool is_withdrawn =
        claim->service->removed && task->run == 0 && !outlasts_start(other, claim);
    /* Only one of two tasks that have not started may wait for the other. A task that has run
     * beside a service need not wait for that one's removal. */
    const bool must_wait =
        other->service->removed || is_heir
            ? task->run == 0
            : ((is_withdrawn || passes_to(volumes, other, claim)) &&
               theirs->state != TASK_WAITING) ||
                  (str_equal(task->stack, theirs->stack) && passes_to(volumes, claim, other));
    if (must_wait)
        refuse_write(answer, WRITE_OTHER_SERVICE, "%s.%s %s %s", theirs->stack, theirs->service,
                     theirs->state == TASK_WAITING && theirs->desired == DESIRED_RUN
                         ? "has taken over"
                         : "still writes to",
                     storage);
}

/* --- the rule --------------------------------------------------------------------------------- */

static struct write_answer ask_rule(const struct data_index *index, struct volume_finder volumes,
                                    const struct write_claim *claim,
                                    const struct write_claim *others, size_t others_n)
{
    struct write_answer answer = {0};
    if (claim->spec->mounts_n + others_n == 0)
        return answer;
    cleanup_datasets struct datasets data =
        datasets_of(index, claim->service, claim->spec, claim->task->slot);
    for (size_t i = 0; i < data.list_n; i++) {
        const struct dataset *d = &data.list[i];
        if (d->volume && !d->is_shared)
            check_volume_home(d->volume, claim, &answer);
        if (d->kind == DATASET_HOST_PATH)
            check_path_home(d, claim->task, &answer);
        for (size_t k = 0; k < others_n && d->kind == DATASET_SLOT; k++)
            check_slot_writer(d, claim->task, others[k].task, &answer);
    }
    for (size_t i = 0; i < others_n; i++) {
        check(others[i].task->id != claim->task->id);
        check_other_service(volumes, &data, claim, &others[i], &answer);
    }
    return answer;
}

struct write_answer write_rule_ask(const struct data_index *index, const struct write_claim *claim,
                                   const struct write_claim *others, size_t others_n)
{
    return ask_rule(index, volume_finder_of_index(index), claim, others, others_n);
}

bool write_rule_follows(const struct data_index *index, const struct write_claim *claim,
                        const struct write_claim *other)
{
    struct write_answer answer = {0};
    cleanup_datasets struct datasets data =
        datasets_of(index, claim->service, claim->spec, claim->task->slot);
    check_other_service(volume_finder_of_index(index), &data, claim, other, &answer);
    return answer.refusal != WRITE_ALLOWED;
}

struct write_answer write_rule_ask_store(struct store *store, const struct write_claim *claim,
                                         const struct write_claim *others, size_t others_n)
{
    if (claim->spec->mounts_n + others_n == 0)
        return (struct write_answer){0};
    struct data_index *index = data_index_read_for(store, claim->task, claim->spec);
    const struct write_answer answer =
        ask_rule(index, volume_finder_of(store), claim, others, others_n);
    data_index_free(index);
    return answer;
}
