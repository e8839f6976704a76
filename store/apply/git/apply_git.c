/* SPDX-License-Identifier: Apache-2.0 */
/* Applies users' changes to git sources, and the results of the leader's polls. */
#include "store/apply/git/apply_git.h"

#include "base/base.h"
#include "base/reason.h"
#include "store/audit_trail.h"
#include "store/git/git_stack.h"
#include "store/git/git_version.h"
#include "store/level.h"
#include "store/quota/preview_yield.h"

void apply_git_set_text(char **field, const char *text)
{
    char *copy = str_copy(text);
    free(*field);
    *field = copy;
}

static bool is_same(const char *a, const char *b)
{
    return str_equal(str_or_empty(a), str_or_empty(b));
}

/* A poll that began before this change must not be reported. */
static void request_poll(struct git_source *source)
{
    source->requests++;
    source->reports++;
    free(steal(&source->listing));
}

/* --- add and set ------------------------------------------------------------------------------ */

static int check_set(struct apply *apply, const struct change_git_set *change,
                     const struct git_source *old, struct err *err)
{
    const struct git_source *given = &change->source;
    const char *name = str_or_empty(given->name);
    cleanup_of(cluster) struct cluster cluster = {0};
    cleanup_of(git_stack) struct git_stack row = {0};
    cleanup_of(stack) struct stack stack = {0};
    cleanup_free char *project = git_source_project(name);
    if (!name_is_valid(name))
        return err_set(err, ERR_INVALID,
                       "invalid name '%.64s': use lowercase letters, digits, '_' and '-'", name);
    if (git_source_check_settings(&given->settings, err) < 0 ||
        apply_get(apply, TABLE_CLUSTER, 1, &cluster, err) < 0)
        return err->code;
    if (given->credentials.data.len > GIT_CREDENTIALS_MAX)
        return err_set(err, ERR_TOOBIG, "the key or token is too large (limit %d KiB)",
                       GIT_CREDENTIALS_MAX >> 10);
    if (given->credentials.data.len > 0 && given->credentials.generation != cluster.keys.generation)
        return err_set(err, ERR_CONFLICT, "the cluster key was changed concurrently; try again");
    if (old->id && change->expected_revision == 0)
        return err_set(err, ERR_EXISTS,
                       "git source %s already exists; change it with 'wherry git set %s'", name,
                       name);
    if (old->revision != change->expected_revision)
        return err_set(err, ERR_CONFLICT, "git source %s was modified concurrently; try again",
                       name);
    if (old->id)
        return 0;
    if (store_count(apply->store, TABLE_GIT_SOURCE) >= GIT_SOURCES_MAX)
        return err_set(err, ERR_TOOBIG, "too many git sources (limit %d)", GIT_SOURCES_MAX);
    if (store_find(apply->store, TABLE_GIT_STACK, name, &row) == 0)
        return err_set(err, ERR_EXISTS,
                       "the name %s is in use by a preview of git source %s; choose another name",
                       name, row.source);
    if (!change->adopt && store_find(apply->store, TABLE_STACK, name, &stack) == 0 &&
        !str_equal(stack.project, project))
        return err_set_reason(err, ERR_EXISTS, REASON_STACK_EXISTS, name,
                              "stack %s was deployed from another project; choose another name, or "
                              "take it over with --adopt",
                              name);
    return 0;
}

static bool follows_same_ref(const struct git_settings *a, const struct git_settings *b)
{
    return is_same(a->url, b->url) && is_same(a->branch, b->branch) && is_same(a->tag, b->tag);
}

/* A new key or interval must not undo a rollback. */
static bool deploys_the_same(const struct git_settings *a, const struct git_settings *b)
{
    struct git_settings like = *a; /* borrows */
    like.interval_ms = b->interval_ms;
    like.max_bytes = b->max_bytes;
    like.username = b->username;
    like.ca = b->ca;
    like.known_hosts = b->known_hosts;
    like.previews = b->previews;
    like.preview_domain = b->preview_domain;
    like.preview_limit = b->preview_limit;
    like.preview_ttl_ms = b->preview_ttl_ms;
    return record_equal(&git_settings_type, &like, b);
}

static bool is_active(const struct git_stack *row)
{
    return row->state != GIT_REMOVING && row->state != GIT_EXPIRED;
}

static void restart_stacks(struct apply *apply, const struct change_git_set *change,
                           const struct git_source *old)
{
    const struct git_settings *settings = &change->source.settings;
    bool same = deploys_the_same(&old->settings, settings);
    struct git_stack *rows;
    size_t n;
    git_stacks_of(apply->store, old->name, &rows, &n);
    for (size_t i = 0; i < n; i++) {
        struct git_stack *row = &rows[i];
        bool own = !git_stack_is_preview(row), again = !same || (own && change->adopt);
        if (!is_active(row) || (!again && row->applied))
            continue;
        row->applied &= !again;
        if (again && row->attempt == GIT_RECHECK)
            row->attempt = GIT_NEW_COMMIT;
        row->adopt |= own && change->adopt;
        if (own && !follows_same_ref(&old->settings, settings)) {
            free(steal(&row->commit));
            free(steal(&row->deployed_ref));
        }
        /* A poll keeps the source at the tag in @ref, unless the user has asked for other tags. */
        if (own && !is_same(old->settings.tag, settings->tag) &&
            store_level(apply->store) >= GIT_VERSION_LEVEL)
            free(steal(&row->ref));
        apply_git_stack_enter(apply, row, GIT_PENDING);
        apply_put(apply, TABLE_GIT_STACK, row);
    }
    record_free_list(&git_stack_type, rows, n);
}

void apply_git_restart_deploys_of(struct apply *apply, int64_t owner_id)
{
    struct git_stack *rows;
    size_t n;
    store_list(apply->store, TABLE_GIT_STACK, BY_NONE, 0, &rows, &n);
    for (size_t i = 0; i < n; i++) {
        cleanup_of(git_source) struct git_source source = {0};
        if (rows[i].state != GIT_DEPLOYING || rows[i].applied ||
            store_find(apply->store, TABLE_GIT_SOURCE, rows[i].source, &source) < 0 ||
            source.owner_id != owner_id)
            continue;
        apply_git_stack_enter(apply, &rows[i], GIT_PENDING);
        apply_put(apply, TABLE_GIT_STACK, &rows[i]);
    }
    record_free_list(&git_stack_type, rows, n);
}

static void note_set(struct apply *apply, const struct change_git_set *change,
                     const struct git_source *old)
{
    const struct git_source *new = &change->source;
    cleanup_free char *rights = git_source_rights(new);
    const char *whose = new->owner_id ? rights : "an admin";
    if (store_level(apply->store) < AUDIT_LEVEL) /* older nodes have to write the same event */
        apply_event(apply, "stack", new->name, "git source %s", old->id ? "changed" : "added");
    else if (!old->id)
        apply_event(apply, "stack", new->name, "git source added, with the rights of %s", whose);
    else if (new->owner_id != old->owner_id)
        apply_event(apply, "stack", new->name, "git source changed, and now has the rights of %s",
                    whose);
    else if (change->new_webhook_secret)
        apply_event(apply, "stack", new->name, "webhook secret %s",
                    old->has_webhook ? "replaced" : "created");
    else if (old->has_webhook && !new->has_webhook)
        apply_event(apply, "stack", new->name, "webhook secret removed");
    else
        apply_event(apply, "stack", new->name, "git source changed");
}

int apply_git_set(struct apply *apply, const struct change_git_set *change, struct err *err)
{
    const struct git_source *given = &change->source;
    cleanup_of(git_source) struct git_source old = {0};
    store_find(apply->store, TABLE_GIT_SOURCE, str_or_empty(given->name), &old);
    if (check_set(apply, change, &old, err) < 0)
        return err->code;
    struct git_source row = *given; /* borrows */
    row.id = apply->made = old.id ? old.id : apply_next_id(apply);
    row.revision = old.revision + 1;
    row.paused = old.paused;
    row.safe_defaults = old.id ? old.safe_defaults : given->safe_defaults;
    row.requests = old.requests;
    row.answered = old.answered;
    row.reports = old.reports;
    row.problem = old.problem;
    row.reason = old.reason;
    row.waiting = old.waiting;
    row.listing = NULL;
    row.created_ms = old.id ? old.created_ms : apply->now_ms;
    row.created_index = old.created_index;
    request_poll(&row);
    apply_put(apply, TABLE_GIT_SOURCE, &row);
    if (old.id)
        restart_stacks(apply, change, &old);
    else
        apply_put(apply, TABLE_GIT_STACK,
                  &(struct git_stack){.id = apply_next_id(apply),
                                      .name = row.name,
                                      .source = row.name,
                                      .since_ms = apply->now_ms,
                                      .adopt = change->adopt});
    note_set(apply, change, &old);
    return 0;
}

/* --- actions ---------------------------------------------------------------------------------- */

static bool follows_a_tag(struct apply *apply, const struct git_stack *row)
{
    cleanup_of(git_source) struct git_source source = {0};
    cleanup_of(stack) struct stack stack = {0};
    struct service *services;
    size_t n;
    bool found = false;
    if (store_find(apply->store, TABLE_GIT_SOURCE, row->source, &source) < 0 ||
        store_find(apply->store, TABLE_STACK, row->name, &stack) < 0 ||
        !*str_or_empty(row->deployed))
        return false;
    store_list(apply->store, TABLE_SERVICE, BY_STACK_ID, stack.id, &services, &n);
    for (size_t i = 0; i < n; i++)
        found |=
            !services[i].removed && git_spec_follows_tag(&services[i].spec, source.safe_defaults);
    record_free_list(&service_type, services, n);
    return found;
}

bool apply_git_stack_look_again(struct apply *apply, struct git_stack *row)
{
    if (store_level(apply->store) < GIT_RECHECK_LEVEL || row->state == GIT_PENDING ||
        !is_active(row) || row->canceled || (row->state == GIT_DEPLOYING && row->is_called))
        return false;
    if (row->state == GIT_DEPLOYING)
        return row->is_called = true;
    if (row->applied ? !follows_a_tag(apply, row) || preview_yield_is_done(apply->store, row)
                     : row->held)
        return false;
    if (row->applied)
        row->attempt = GIT_RECHECK;
    row->applied = false;
    apply_git_stack_enter(apply, row, GIT_PENDING);
    return true;
}

/* True if the source has stopped before its commit was checked, as after a force push or when a tag
 * was deleted. Whoever then follows the advice to force it has not seen its findings. */
static bool is_unchecked(struct store *store, const struct git_source *source,
                         const struct git_stack *row)
{
    return store_level(store) >= GIT_RECHECK_LEVEL && !row->held &&
           (row->rewritten || *str_or_empty(source->problem));
}

static void act_on_stack(struct apply *apply, const struct git_source *source,
                         struct git_stack *row, enum git_action action)
{
    bool own = !git_stack_is_preview(row);
    if (action == GIT_REMOVE && own) {
        apply_git_stack_enter(apply, row, GIT_REMOVING);
        apply_delete(apply, TABLE_GIT_STACK, row->id);
        return;
    }
    const bool syncs = action == GIT_SYNC || action == GIT_FORCE;
    bool forced = action == GIT_FORCE && own;
    bool missing = own && git_stack_presence(apply->store, row) == GIT_STACK_REMOVED;
    cleanup_free char *setback = syncs ? git_stack_setback(apply->store, row) : NULL;
    bool retried = syncs && (row->state == GIT_FAILED || missing || setback);
    if (!forced && !retried && !(action == GIT_PAUSE && row->state == GIT_DEPLOYING)) {
        if ((syncs || action == GIT_POLL) && apply_git_stack_look_again(apply, row))
            apply_put(apply, TABLE_GIT_STACK, row);
        return;
    }
    if (forced)
        free(steal(&row->deployed_ref));
    if ((forced || setback) && store_level(apply->store) >= GIT_RECHECK_LEVEL)
        row->attempt = GIT_RETRY;
    row->forced |= forced && !is_unchecked(apply->store, source, row);
    row->applied &= action == GIT_PAUSE;
    apply_git_stack_enter(apply, row, GIT_PENDING);
    apply_put(apply, TABLE_GIT_STACK, row);
}

/* Leaving GIT_DEPLOYING deletes the deploy's token, so its process can change nothing more. */
static int cancel_deploy(struct apply *apply, const struct change_git_act *change, struct err *err)
{
    const char *stack = str_or_empty(change->stack);
    cleanup_of(git_stack) struct git_stack row = {0};
    if (store_find(apply->store, TABLE_GIT_STACK, stack, &row) < 0 ||
        !str_equal(row.source, change->name) || !git_stack_is_under_way(&row))
        return err_set(err, ERR_NOTFOUND, "no commit of %.64s is being deployed", stack);
    apply_git_stack_enter(apply, &row, GIT_FAILED);
    row.canceled = true;
    row.held = row.awaits_image = row.rewritten = row.forced = false;
    row.retries = 0;
    free(steal(&row.log)); /* it is that of an earlier deploy */
    apply_git_set_text(&row.error, "the deploy was canceled");
    apply_put(apply, TABLE_GIT_STACK, &row);
    apply_event(apply, "stack", stack, "deploy of commit %.7s canceled", row.commit);
    return 0;
}

/* Whoever accepts the findings of one commit has not seen those of a later one. */
static int check_commit(struct store *store, const char *name, const char *commit, struct err *err)
{
    cleanup_of(git_stack) struct git_stack row = {0};
    store_find(store, TABLE_GIT_STACK, name, &row);
    if (!*commit || str_equal(row.commit, commit))
        return 0;
    return err_set(err, ERR_CONFLICT,
                   "%.7s is not the newest commit of %.64s: review the newest one instead", commit,
                   name);
}

int apply_git_act(struct apply *apply, const struct change_git_act *change, struct err *err)
{
    const enum git_action action = change->action;
    const char *name = str_or_empty(change->name);
    cleanup_of(git_source) struct git_source source = {0};
    struct git_stack *rows;
    size_t n;
    if (store_find(apply->store, TABLE_GIT_SOURCE, name, &source) < 0)
        return err_set_reason(err, ERR_NOTFOUND, REASON_NO_SUCH_GIT_SOURCE, name,
                              "no such git source: %.64s (see 'wherry git ls')", name);
    if (action == GIT_CANCEL)
        return cancel_deploy(apply, change, err);
    if (source.paused && (action == GIT_POLL || action == GIT_SYNC || action == GIT_FORCE))
        return err_set_reason(err, ERR_CONFLICT, REASON_GIT_PAUSED, name,
                              "git source %s is paused; run 'wherry git resume %s'", name, name);
    if (check_commit(apply->store, name, str_or_empty(change->commit), err) < 0)
        return err->code;
    git_stacks_of(apply->store, name, &rows, &n);
    for (size_t i = 0; i < n; i++)
        act_on_stack(apply, &source, &rows[i], action);
    record_free_list(&git_stack_type, rows, n);
    if (action == GIT_REMOVE) {
        apply_git_previews_follow(apply, &source, NULL, 0);
        apply_delete(apply, TABLE_GIT_SOURCE, source.id);
        apply_event(apply, "stack", name, "git source removed");
        return 0;
    }
    if (source.paused != (action == GIT_PAUSE))
        apply_event(apply, "stack", name, "git source %s", source.paused ? "resumed" : "paused");
    source.paused = action == GIT_PAUSE;
    if (action == GIT_POLL) /* a stream of webhooks must not void every poll */
        source.requests++;
    else
        request_poll(&source);
    apply_put(apply, TABLE_GIT_SOURCE, &source);
    return 0;
}

/* --- reports ---------------------------------------------------------------------------------- */

/* When the newest tag is deleted, the one before it must not be deployed again. */
static char *find_downgrade(struct store *store, const char *pattern, const struct git_stack *row,
                            const struct git_ref *ref)
{
    const char *before = git_ref_short(row->deployed_ref), *now = git_ref_short(ref->name);
    if (!str_starts(str_or_empty(row->deployed_ref), "refs/tags/") ||
        !(store_level(store) >= GIT_VERSION_LEVEL ? git_version_is_downgrade(pattern, before, now)
                                                  : git_tag_compare(now, before) < 0))
        return NULL;
    return str_printf("tag %.60s is gone, and %.60s is older; to deploy it, run 'wherry git sync "
                      "--force %s'",
                      before, now, row->name);
}

int apply_git_report(struct apply *apply, const struct change_git_report *change, struct err *err)
{
    cleanup_of(git_source) struct git_source source = {0};
    cleanup_of(git_stack) struct git_stack row = {0};
    if (apply_get(apply, TABLE_GIT_SOURCE, change->source_id, &source, err) < 0)
        return err->code;
    if (source.reports != change->expected_reports ||
        store_find(apply->store, TABLE_GIT_STACK, source.name, &row) < 0)
        return err_set(
            err, ERR_CONFLICT,
            "git source %s was modified during the poll, so the poll's result is discarded",
            source.name);
    bool listed = !*str_or_empty(change->problem);
    cleanup_free char *problem =
        listed ? find_downgrade(apply->store, str_or_empty(source.settings.tag), &row, &change->ref)
               : str_copy(change->problem);
    if (problem && !*str_or_empty(source.problem))
        apply_event_as(apply, EVENT_ERROR, "stack", source.name, "git poll failed: %s", problem);
    if (!problem && !is_same(row.commit, change->ref.commit))
        apply_git_stack_want(apply, &row, &change->ref);
    else if (!problem && !is_same(row.ref, change->ref.name)) {
        /* Another name for the same commit, such as a release candidate that became the release. */
        apply_git_set_text(&row.ref, change->ref.name);
        if (row.applied && *str_or_empty(row.deployed_ref))
            apply_git_set_text(&row.deployed_ref, row.ref);
        apply_put(apply, TABLE_GIT_STACK, &row);
    }
    if (listed)
        apply_git_previews_follow(apply, &source, change->branches, change->branches_n);
    if (!*str_or_empty(source.settings.known_hosts))
        apply_git_set_text(&source.settings.known_hosts, change->known_hosts);
    apply_git_set_text(&source.problem, problem);
    apply_git_set_text(&source.reason, change->reason);
    apply_git_set_text(&source.listing, change->listing);
    source.answered = change->requests;
    source.reports++;
    apply_put(apply, TABLE_GIT_SOURCE, &source);
    return 0;
}

/* --- restores --------------------------------------------------------------------------------- */

/* A newer commit must not be deployed before the data is back. */
void apply_git_sources_refound(struct apply *apply)
{
    struct git_source *rows;
    struct err ignored;
    size_t n;
    store_list(apply->store, TABLE_GIT_SOURCE, BY_NONE, 0, &rows, &n);
    for (size_t i = 0; i < n; i++)
        apply_git_act(apply, &(struct change_git_act){rows[i].name, .action = GIT_PAUSE}, &ignored);
    record_free_list(&git_source_type, rows, n);
}
