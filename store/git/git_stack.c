/* SPDX-License-Identifier: Apache-2.0 */
#include "store/git/git_stack.h"

#include "base/base.h"
#include "base/reason.h"
#include "store/db/internal.h"
#include "store/owner.h"
#include "store/quota/preview_yield.h"
#include "store/task/run_once.h"

enum {
    WORK_WAIT_MAX_MS = 30 * 60 * 1000,
};

void git_stacks_of(struct store *store, const char *name, struct git_stack **ret, size_t *ret_n)
{
    struct git_stack *rows;
    size_t n, kept = 0;
    store_list(store, TABLE_GIT_STACK, BY_NONE, 0, &rows, &n);
    for (size_t i = 0; i < n; i++) {
        if (str_equal(rows[i].source, name))
            rows[kept++] = rows[i];
        else
            record_release(&git_stack_type, &rows[i]);
    }
    *ret = rows;
    *ret_n = kept;
}

char *git_preview_source(struct store *store, const char *stack)
{
    cleanup_of(git_stack) struct git_stack row = {0};
    const bool found = store_find(store, TABLE_GIT_STACK, str_or_empty(stack), &row) == 0;
    return found && git_stack_is_live_preview(&row) ? steal(&row.source) : NULL;
}

char *git_source_rights(const struct git_source *source)
{
    return source->owner_id == 0 ? str_copy("admin")
                                 : str_printf("%s %.63s", source->owner_is_user ? "user" : "token",
                                              str_or_empty(source->owner));
}

bool git_source_suits(const struct git_source *source, const struct token *token)
{
    return token->role != TOKEN_VIEWER &&
           (token->stacks_n == 0 || token_lists(token, str_or_empty(source->name)));
}

int git_source_owner(struct store *store, const struct git_source *source, int64_t now_ms,
                     struct token *ret, struct err *err)
{
    struct token token = {.kind = TOKEN_CALL, .role = TOKEN_ADMIN};
    bool exists =
        source->owner_id == 0 || store_get(store, TABLE_TOKEN, source->owner_id, &token) == 0;
    /* As in token_end_ms(): where the state's time ran ahead, only a clock can tell the end. */
    const bool is_live = exists && (token.expires_ms == 0 || token_end_ms(&token) > now_ms);
    if (is_live && (!token.is_user || git_source_suits(source, &token))) {
        *ret = token;
        return 0;
    }
    if (exists)
        record_release(&token_type, &token);
    cleanup_free char *rights = git_source_rights(source);
    return err_set_reason(err, ERR_DENIED, REASON_GIT_TOKEN_REVOKED, source->name,
                          "the git source has the rights of %s, %s", rights,
                          is_live                 ? "who may no longer deploy this stack"
                          : source->owner_is_user ? "who was removed or has expired"
                                                  : "which was revoked or has expired");
}

enum git_presence git_stack_presence(struct store *store, const struct git_stack *row)
{
    cleanup_of(stack) struct stack stack = {0};
    if (row->state != GIT_DEPLOYED)
        return GIT_STACK_PRESENT;
    if (store_find(store, TABLE_STACK, row->name, &stack) < 0)
        return GIT_STACK_REMOVED;
    cleanup_free char *project = git_source_project(row->source);
    return str_equal(stack.project, project) ? GIT_STACK_PRESENT : GIT_STACK_TAKEN_OVER;
}

static bool has_failed_at(struct store *store, const struct service *service, const char *commit)
{
    const char *message = str_or_empty(service->rollout_message);
    struct revision *revisions;
    bool found = false;
    size_t n;
    if ((service->rollout != ROLLOUT_ROLLING_BACK && service->rollout != ROLLOUT_ROLLED_BACK) ||
        !*message || str_equal(message, CAUSE_MANUAL))
        return false;
    store_list(store, TABLE_REVISION, BY_SERVICE_ID, service->id, &revisions, &n);
    for (size_t i = 0; i < n; i++)
        found |= revisions[i].revision == service->revision - 1 &&
                 str_equal(revisions[i].author.commit, commit);
    record_free_list(&revision_type, revisions, n);
    return found;
}

char *git_stack_rollback(struct store *store, const struct git_stack *row)
{
    cleanup_of(git_source) struct git_source source = {0};
    cleanup_of(stack) struct stack stack = {0};
    struct service *services;
    char *message = NULL;
    size_t n;
    if (!row->applied || (row->state != GIT_DEPLOYED && row->state != GIT_FAILED) ||
        store_find(store, TABLE_GIT_SOURCE, row->source, &source) < 0 || !source.safe_defaults ||
        store_find(store, TABLE_STACK, row->name, &stack) < 0)
        return NULL;
    store_list(store, TABLE_SERVICE, BY_STACK_ID, stack.id, &services, &n);
    for (size_t i = 0; i < n && !message; i++)
        if (has_failed_at(store, &services[i], row->deployed))
            message = str_printf("%s.%s was rolled back: %s", row->name, services[i].name,
                                 services[i].rollout_message);
    record_free_list(&service_type, services, n);
    return message;
}

char *git_stack_setback(struct store *store, const struct git_stack *row)
{
    if (row->applied && row->state <= GIT_FAILED && preview_yield_is_done(store, row))
        return str_printf("%s; its next commit or 'wherry git sync %s' starts it again",
                          row->yielded, row->source);
    return git_stack_rollback(store, row);
}

/* Work that has failed before is not waited for. */
static bool is_at_work(struct store *store, const struct service *service)
{
    struct task *tasks;
    size_t n;
    bool found = false;
    store_list(store, TABLE_TASK, BY_SERVICE_ID, service->id, &tasks, &n);
    for (const struct task *t = tasks; t && t < tasks + n; t++)
        found |= task_may_be_working(t) && t->attempts == 0 &&
                 (mode_is_job(service->spec.mode) || t->state != TASK_RUNNING);
    record_free_list(&task_type, tasks, n);
    return found;
}

bool git_stack_awaits_production(struct store *store, const struct git_stack *row)
{
    cleanup_of(git_stack) struct git_stack own = {0};
    return git_stack_is_preview(row) &&
           store_find(store, TABLE_GIT_STACK, row->source, &own) == 0 &&
           *str_or_empty(own.commit) && !own.applied && own.state <= GIT_DEPLOYING;
}

bool git_stack_is_under_way(const struct git_stack *row)
{
    return *str_or_empty(row->commit) &&
           (row->state <= GIT_DEPLOYING || (row->state == GIT_FAILED && row->retries > 0));
}

char *git_stack_awaited_work(struct store *store, const struct git_stack *row, int64_t now_ms)
{
    cleanup_of(stack) struct stack stack = {0};
    struct service *services;
    char *work = NULL;
    size_t n;
    if (row->state != GIT_PENDING || row->applied || row->forced ||
        now_ms - row->since_ms >= WORK_WAIT_MAX_MS ||
        store_find(store, TABLE_STACK, row->name, &stack) < 0)
        return NULL;
    store_list(store, TABLE_SERVICE, BY_STACK_ID, stack.id, &services, &n);
    for (const struct service *s = services; s && s < services + n && !work; s++) {
        const bool is_job = mode_is_job(s->spec.mode);
        /* A deploy stops neither a scheduled run nor a migration. */
        const bool may_be_cut_off =
            is_job ? !*str_or_empty(s->spec.job.schedule) && !service_is_migration(s, services, n)
                   : s->spec.pre_start_n > 0;
        if (may_be_cut_off && *str_or_empty(s->author.commit) && is_at_work(store, s))
            work = str_printf("the %s %s.%s", is_job ? "job" : "pre_start steps of", s->stack,
                              s->name);
    }
    record_free_list(&service_type, services, n);
    return work;
}

bool git_spec_follows_tag(const struct spec *spec, bool latest)
{
    const char *image = str_or_empty(spec->image);
    image += str_starts(image, "docker.io/") ? strlen("docker.io/") : 0;
    if (*str_or_empty(spec->built.source) || strchr(image, '@'))
        return false;
    return spec->pull_policy == PULL_ALWAYS ||
           (latest && spec->pull_policy == PULL_MISSING && str_ends(image, ":latest") &&
            strchr(image, '/') && !str_starts(image, "library/"));
}

int64_t git_preview_expiry_ms(const struct git_source *source, const struct git_stack *preview)
{
    int64_t ttl_ms = source->settings.preview_ttl_ms;
    return preview->commit_ms + (ttl_ms ? ttl_ms : GIT_PREVIEW_TTL_MS);
}

static void add_slot_volumes(struct store *store, const char *stack, char ***names, size_t *n)
{
    struct slot_data *rows;
    size_t rows_n;
    store_list(store, TABLE_SLOT_DATA, BY_NONE, 0, &rows, &rows_n);
    for (size_t i = 0; i < rows_n; i++) {
        const struct slot_copy *copies[] = {&rows[i].current, &rows[i].previous};
        for (size_t c = 0; c < ARRAY_SIZE(copies) && str_equal(rows[i].stack, stack); c++)
            for (size_t k = 0; k < copies[c]->targets_n; k++)
                ARRAY_ADD(*names, *n) =
                    slot_volume_name(stack, rows[i].service, rows[i].slot, copies[c]->generation,
                                     copies[c]->targets[k]);
    }
    record_free_list(&slot_data_type, rows, rows_n);
}

bool git_stack_has_slot_data(struct store *store, const char *name)
{
    cleanup_free char **names = NULL;
    size_t n = 0;
    add_slot_volumes(store, name, &names, &n);
    for (size_t i = 0; i < n; i++)
        free(names[i]);
    return n > 0;
}

static bool is_mounted(struct store *store, const char *volume)
{
    struct service *services;
    size_t n;
    bool mounted = false;
    rows_mentioning(store, TABLE_SERVICE, MENTION_VOLUME, volume, &services, &n);
    for (size_t i = 0; i < n; i++)
        for (size_t k = 0; k < services[i].spec.mounts_n; k++)
            mounted |= str_equal(services[i].spec.mounts[k].source, volume);
    record_free_list(&service_type, services, n);
    return mounted;
}

void git_preview_volumes(struct store *store, const struct git_stack *preview, char ***names,
                         size_t *names_n)
{
    if (!preview->owns_stack)
        return;
    for (size_t i = 0; i < preview->volumes_n; i++) {
        cleanup_of(volume) struct volume volume = {0};
        cleanup_of(stack) struct stack owner = {0};
        if (store_find(store, TABLE_VOLUME, preview->volumes[i], &volume) == 0 &&
            volume.stack_id != 0 && store_get(store, TABLE_STACK, volume.stack_id, &owner) < 0 &&
            !is_mounted(store, volume.name))
            ARRAY_ADD(*names, *names_n) = str_copy(volume.name);
    }
    add_slot_volumes(store, preview->name, names, names_n);
}
