/* SPDX-License-Identifier: Apache-2.0 */
#include "store/apply/service/deploy_hooks.h"

#include "base/base.h"
#include "store/apply/service/apply_sidecars.h"
#include "store/level.h"
#include "store/spec/lifecycle.h"
#include "store/spec/sidecars.h"
#include "store/spec/spec_change.h"
#include "store/task/task_serving.h"

/* A service of the deploy. */
struct entry {
    const char *name;
    struct spec *spec;
    const struct service *old; /* NULL: it is new */
    enum spec_change change;
    bool is_needed; /* by a hook that runs first */
};

struct release {
    struct apply *apply;
    struct entry *entries; /* by name */
    size_t n;
    struct service *stored;
    size_t stored_n;
    bool is_install;
};

static enum hook_turn turn_of(const struct spec *spec)
{
    return spec->lifecycle.hook.turn;
}

static bool is_due(const struct spec *spec)
{
    return turn_of(spec) != TURN_NONE && turn_of(spec) != TURN_SKIPPED;
}

static int by_name(const void *a, const void *b)
{
    return strcmp(((const struct entry *)a)->name, ((const struct entry *)b)->name);
}

static struct entry *find(const struct release *r, const char *name)
{
    const struct entry key = {.name = str_or_empty(name)};
    return bsearch(&key, r->entries, r->n, sizeof(key), by_name);
}

/* --- what has happened so far ----------------------------------------------------------------- */

enum job_state deploy_job_outcome(struct apply *apply, const struct service *job)
{
    enum job_state state = JOB_SKIPPED;
    struct job_run *runs;
    size_t n;
    store_list(apply->store, TABLE_JOB_RUN, BY_SERVICE_ID, job->id, &runs, &n);
    for (size_t i = 0; i < n; i++)
        if (runs[i].revision == job->revision && runs[i].state != JOB_SKIPPED)
            state = runs[i].state;
    record_free_list(&job_run_type, runs, n);
    return state;
}

bool deploy_job_has_failed(struct apply *apply, const struct service *job)
{
    const enum job_state state = deploy_job_outcome(apply, job);
    return state == JOB_FAILED || state == JOB_CANCELED;
}

static bool is_install(const struct release *r)
{
    bool is_empty = true;
    for (const struct service *s = r->stored; s < r->stored + r->stored_n; s++) {
        const enum hook_turn turn = turn_of(&s->spec);
        is_empty &= s->removed;
        if (!s->removed && (turn == TURN_PRE_INSTALL || turn == TURN_POST_INSTALL) &&
            deploy_job_outcome(r->apply, s) != JOB_SUCCEEDED)
            return true;
    }
    return is_empty;
}

/* True when @service still waits for a hook of an earlier deploy. */
static bool is_held(const struct release *r, const struct service *service)
{
    const struct lifecycle *life = &service->spec.lifecycle;
    for (size_t i = 0; i < life->awaited_hooks_n; i++)
        for (const struct service *s = r->stored; s < r->stored + r->stored_n; s++)
            if (str_equal(s->name, life->awaited_hooks[i]) &&
                deploy_job_outcome(r->apply, s) != JOB_SUCCEEDED)
                return true;
    return false;
}

/* True when @service has failed since its install. A hook may need it, so its fix cannot wait. */
static bool is_broken_install(struct apply *apply, const struct service *service)
{
    struct task *tasks;
    size_t n;
    bool works = false;
    if (mode_is_job(service->spec.mode) || service->stable_revision > 1 ||
        (service->revision > 1 && rollout_is_settled(service->rollout)))
        return false;
    store_list(apply->store, TABLE_TASK, BY_SERVICE_ID, service->id, &tasks, &n);
    for (size_t i = 0; i < n; i++)
        works |= tasks[i].state == TASK_COMPLETE || task_works(&tasks[i]);
    record_free_list(&task_type, tasks, n);
    return n > 0 && !works;
}

/* --- what the deploy changes ------------------------------------------------------------------ */

/* Turns take the place of these. Manifests have them for clusters that know no hooks. */
static void drop_depends_on_hooks(const struct release *r, struct spec *spec)
{
    size_t kept = 0;
    for (size_t i = 0; i < spec->depends_on_n; i++) {
        const struct entry *on = find(r, spec->depends_on[i].service);
        if (on && spec_is_hook(on->spec))
            record_release(&depends_spec_type, &spec->depends_on[i]);
        else
            spec->depends_on[kept++] = spec->depends_on[i];
    }
    spec->depends_on_n = kept;
}

static enum spec_change change_of(const struct release *r, const struct entry *e)
{
    cleanup_of(spec) struct spec from = {0}, to = {0};
    if (!e->old)
        return SPEC_REPLACE;
    record_copy(&spec_type, &e->old->spec, &from);
    record_copy(&spec_type, e->spec, &to);
    drop_depends_on_hooks(r, &from);
    drop_depends_on_hooks(r, &to);
    to.restarts = from.restarts;
    return spec_change_at(store_level(r->apply->store), &from, &to);
}

/* Give the unchanged @e the decisions of the last deploy. */
static void repeat(const struct release *r, struct entry *e)
{
    const struct spec *old = &e->old->spec;
    struct lifecycle *life = &e->spec->lifecycle;
    if (e->spec->depends_on_n != old->depends_on_n)
        drop_depends_on_hooks(r, e->spec);
    for (size_t i = 0; i < old->lifecycle.awaited_hooks_n; i++)
        if (find(r, old->lifecycle.awaited_hooks[i]))
            LIST_ADD(life->awaited_hooks) = str_copy(old->lifecycle.awaited_hooks[i]);
    if (spec_is_hook(e->spec))
        life->hook.turn = turn_of(old);
}

/* --- the order -------------------------------------------------------------------------------- */

static enum hook_turn choose_turn(const struct release *r, const struct spec *spec)
{
    const struct deploy_hook *hook = &spec->lifecycle.hook;
    if (r->is_install ? hook->pre_install : hook->pre_upgrade)
        return r->is_install ? TURN_PRE_INSTALL : TURN_PRE_UPGRADE;
    if (r->is_install ? hook->post_install : hook->post_upgrade)
        return r->is_install ? TURN_POST_INSTALL : TURN_POST_UPGRADE;
    return TURN_SKIPPED;
}

static void mark_needed(const struct release *r, struct entry *e)
{
    if (!e || e->is_needed)
        return;
    e->is_needed = true;
    mark_needed(r, find(r, spec_beside(e->spec)));
    for (size_t i = 0; i < e->spec->depends_on_n; i++)
        mark_needed(r, find(r, e->spec->depends_on[i].service));
}

static bool awaits_hooks(const struct release *r, const struct entry *e)
{
    const struct entry *partner = e->spec->sidecar ? find(r, e->spec->network_of) : NULL;
    if (spec_is_hook(e->spec))
        return is_due(e->spec);
    if (e->is_needed || (partner && partner->is_needed))
        return false;
    return !e->old || e->change == SPEC_REPLACE || is_held(r, e->old);
}

static bool comes_before(const struct entry *hook, const struct entry *e)
{
    const struct deploy_hook *a = &hook->spec->lifecycle.hook, *b = &e->spec->lifecycle.hook;
    if (!spec_is_hook(e->spec) || a->turn != b->turn)
        return !hook_turn_is_post(a->turn);
    return a->weight != b->weight ? a->weight < b->weight : by_name(hook, e) < 0;
}

static void decide(const struct release *r)
{
    struct entry *const end = r->entries + r->n;
    for (struct entry *e = r->entries; e < end; e++) {
        struct entry *partner = find(r, e->spec->network_of);
        drop_depends_on_hooks(r, e->spec);
        if (partner && e->change == SPEC_REPLACE && spec_needs_sidecar(partner->spec, e->name))
            partner->change = SPEC_REPLACE; /* apply_stack.c replaces it with its sidecar */
    }
    for (struct entry *e = r->entries; e < end; e++) {
        const enum hook_turn turn = choose_turn(r, e->spec);
        if (spec_is_hook(e->spec))
            e->spec->lifecycle.hook.turn = turn;
        if (turn == TURN_PRE_INSTALL || turn == TURN_PRE_UPGRADE ||
            (!r->is_install && e->old && is_broken_install(r->apply, e->old)))
            mark_needed(r, e);
    }
    for (struct entry *e = r->entries; e < end; e++) {
        const bool awaits = awaits_hooks(r, e);
        for (const struct entry *hook = r->entries; awaits && hook < end; hook++)
            if (is_due(hook->spec) && comes_before(hook, e))
                LIST_ADD(e->spec->lifecycle.awaited_hooks) = str_copy(hook->name);
    }
}

/* A rollout that waited for a failed hook may have run into its deadline. */
static bool needs_revision(const struct release *r, const struct entry *e, bool is_upgrade)
{
    if (!e->old || e->change == SPEC_REPLACE)
        return false;
    if (is_due(e->spec))
        return is_upgrade || deploy_job_has_failed(r->apply, e->old);
    return e->old->rollout == ROLLOUT_PAUSED && !str_equal(e->old->rollout_message, CAUSE_MANUAL) &&
           is_held(r, e->old);
}

static void skip(struct apply *apply, struct service *hook)
{
    hook->spec.lifecycle.hook.turn = TURN_SKIPPED;
    apply_put(apply, TABLE_SERVICE, hook);
}

/* A hook that has its turn already is a copy of a stored one, and not from a file. */
static size_t count_hooks(const struct change_stack_deploy *change)
{
    size_t n = 0;
    for (size_t i = 0; i < change->services_n; i++)
        n += spec_is_hook(&change->services[i].spec) &&
             turn_of(&change->services[i].spec) == TURN_NONE;
    return n;
}

int deploy_hooks_check(const struct change_stack_deploy *change, struct err *err)
{
    if (count_hooks(change) <= DEPLOY_HOOKS_MAX)
        return 0;
    return err_set(err, ERR_TOOBIG, "stack %s has too many hooks (limit %d)", change->name,
                   DEPLOY_HOOKS_MAX);
}

static void list_entries(struct release *r, struct deploy_service *services)
{
    for (size_t i = 0; i < r->n; i++) {
        struct lifecycle *life = &services[i].spec.lifecycle;
        life->hook.turn = TURN_NONE;
        while (life->awaited_hooks_n > 0)
            free(life->awaited_hooks[--life->awaited_hooks_n]);
        r->entries[i] = (struct entry){.name = services[i].name, .spec = &services[i].spec};
    }
    qsort(r->entries, r->n, sizeof(*r->entries), by_name);
    for (struct service *s = r->stored; s < r->stored + r->stored_n; s++) {
        struct entry *e = find(r, s->name);
        if (e && !s->removed)
            e->old = s;
        else if (!e && is_due(&s->spec))
            skip(r->apply, s);
    }
}

struct deploy_service *deploy_hooks_order(struct apply *apply,
                                          const struct change_stack_deploy *change,
                                          struct service *stored, size_t n)
{
    if (count_hooks(change) == 0)
        return NULL;
    struct deploy_service *services = mem_alloc(change->services_n, sizeof(*services));
    cleanup_free struct entry *entries = mem_alloc(change->services_n, sizeof(*entries));
    struct release r = {.apply = apply,
                        .entries = entries,
                        .n = change->services_n,
                        .stored = stored,
                        .stored_n = n};
    bool changes = false;
    for (size_t i = 0; i < r.n; i++)
        record_copy(&deploy_service_type, &change->services[i], &services[i]);
    r.is_install = is_install(&r);
    list_entries(&r, services);
    for (struct entry *e = entries; e < entries + r.n; e++) {
        const struct pod_update pod = {apply, change, stored, n, e->old, e->spec};
        e->change = change_of(&r, e);
        /* No entry stands for a sidecar that is removed. */
        if (e->old && store_level(apply->store) >= POD_LEVEL && pod_update_replaces(&pod))
            e->change = SPEC_REPLACE;
        changes |= e->change > SPEC_SCALED;
    }
    if (changes)
        decide(&r);
    for (struct entry *e = entries; e < entries + r.n; e++) {
        if (!changes && e->old)
            repeat(&r, e);
        e->spec->restarts = needs_revision(&r, e, changes && !r.is_install);
    }
    return services;
}

void deploy_hooks_on_rollback(struct apply *apply, const struct service *service)
{
    struct service *all;
    size_t n;
    store_list(apply->store, TABLE_SERVICE, BY_STACK_ID, service->stack_id, &all, &n);
    for (size_t i = 0; i < n; i++) {
        const enum hook_turn turn = turn_of(&all[i].spec);
        if ((turn == TURN_PRE_UPGRADE || turn == TURN_POST_UPGRADE) &&
            deploy_job_outcome(apply, &all[i]) == JOB_SKIPPED)
            skip(apply, &all[i]);
    }
    record_free_list(&service_type, all, n);
}
