/* SPDX-License-Identifier: Apache-2.0 */
/* Applies the start of a commit's deploy, the change to its stack, and the deploy's end. */
#include "store/apply/git/apply_git.h"

#include "base/base.h"
#include "base/digest.h"
#include "base/reason.h"
#include "store/git/git_stack.h"
#include "store/level.h"

void apply_git_stack_enter(struct apply *apply, struct git_stack *row, enum git_state state)
{
    cleanup_of(token) struct token token = {0};
    if (row->token_id && store_get(apply->store, TABLE_TOKEN, row->token_id, &token) == 0)
        apply_delete(apply, TABLE_TOKEN, token.id);
    row->token_id = 0;
    row->is_called = row->canceled = false;
    row->state = state;
    row->since_ms = apply->now_ms;
}

void apply_git_stack_want(struct apply *apply, struct git_stack *row, const struct git_ref *ref)
{
    apply_git_set_text(&row->ref, ref->name);
    apply_git_set_text(&row->commit, ref->commit);
    free(steal(&row->subject));
    row->commit_ms = apply->now_ms;
    row->applied = false;
    row->forced &= !row->held; /* the user has not seen the findings of this commit */
    row->retries = 0;
    row->attempt = row->forced && row->attempt == GIT_RETRY ? GIT_RETRY : GIT_NEW_COMMIT;
    apply_git_stack_enter(apply, row, GIT_PENDING);
    apply_put(apply, TABLE_GIT_STACK, row);
}

/* Whoever can push a branch must not reach the nodes or other stacks through its preview. */
static int64_t create_token(struct apply *apply, const struct change_git_begin *change,
                            struct git_stack *row, const struct token *owner)
{
    cleanup_free char *name = str_printf("git.%.59s", row->name);
    cleanup_free char *maker = str_printf("git source %s", row->source);
    /* No such stack is meant: the name selects the age key that previews may use. */
    cleanup_free char *all_previews = git_source_previews_name(row->source);
    char *scope[] = {row->name, all_previews};
    bool preview = git_stack_is_preview(row);
    struct token token = {.id = apply_next_id(apply), /* borrows */
                          .name = name,
                          .kind = TOKEN_CALL,
                          .role =
                              preview && owner->role == TOKEN_ADMIN ? TOKEN_DEPLOYER : owner->role,
                          .stacks = preview ? scope : owner->stacks,
                          .stacks_n = preview ? ARRAY_SIZE(scope) : owner->stacks_n,
                          .domains = owner->domains,
                          .domains_n = owner->domains_n,
                          .created_by = maker,
                          .hash = change->hash,
                          .ca = change->ca,
                          .created_ms = apply->now_ms};
    apply_put(apply, TABLE_TOKEN, &token);
    return token.id;
}

int apply_git_begin(struct apply *apply, const struct change_git_begin *change, struct err *err)
{
    cleanup_of(git_stack) struct git_stack row = {0};
    cleanup_of(git_source) struct git_source source = {0};
    cleanup_of(token) struct token owner = {0}, same = {0};
    char hex[DIGEST_HEX + 1];
    if (apply_get(apply, TABLE_GIT_STACK, change->stack_id, &row, err) < 0)
        return err->code;
    if (row.modified_index != change->expected_index || row.state > GIT_FAILED ||
        store_find(apply->store, TABLE_GIT_SOURCE, row.source, &source) < 0 || source.paused)
        return err_set(
            err, ERR_CONFLICT,
            "the git source of %s was modified concurrently, so this deploy was not started",
            row.name);
    if (change->hash.len != DIGEST_BYTES)
        return err_set(err, ERR_INVALID, "cannot start the deploy from git: invalid token hash");
    hex_encode(change->hash.data, DIGEST_BYTES, hex);
    if (store_find(apply->store, TABLE_TOKEN, hex, &same) == 0)
        return err_set(err, ERR_EXISTS,
                       "cannot start the deploy from git: its token already exists");
    /* Expiry is the leader's to check: it has a clock. */
    if (git_source_owner(apply->store, &source, 0, &owner, err) < 0)
        return err->code;
    apply_git_stack_enter(apply, &row, GIT_DEPLOYING);
    row.token_id = apply->made = create_token(apply, change, &row, &owner);
    apply_put(apply, TABLE_GIT_STACK, &row);
    return 0;
}

static void poll_again(struct apply *apply, const char *name)
{
    cleanup_of(git_source) struct git_source source = {0};
    if (store_find(apply->store, TABLE_GIT_SOURCE, name, &source) < 0 || source.paused)
        return;
    source.requests++;
    apply_put(apply, TABLE_GIT_SOURCE, &source);
}

static void set_warnings(struct git_stack *row, const struct git_outcome *outcome)
{
    while (row->warnings_n > 0)
        free(row->warnings[--row->warnings_n]);
    for (size_t i = 0; i < outcome->warnings_n; i++)
        LIST_ADD(row->warnings) = str_copy(outcome->warnings[i]);
}

/* The error of a commit that was applied and did not come up outlasts a look for new images. */
static void end_unchanged(struct apply *apply, struct git_stack *row)
{
    if (row->attempt != GIT_RECHECK || row->retries > 0)
        free(steal(&row->error));
    row->applied = true;
    row->held = row->awaits_image = row->rewritten = false;
    row->retries = 0;
    apply_git_stack_enter(apply, row, *str_or_empty(row->error) ? GIT_FAILED : GIT_DEPLOYED);
}

static void end_attempt(struct apply *apply, struct git_stack *row,
                        const struct git_outcome *outcome)
{
    bool failed = *str_or_empty(outcome->error);
    if (failed && (row->retries == 0 || row->awaits_image) && !outcome->moved &&
        !outcome->awaits_image)
        apply_event_as(apply, EVENT_ERROR, "stack", row->name, "deploy of commit %.7s %s: %s",
                       str_or_empty(row->commit), outcome->held ? "is held" : "failed",
                       outcome->error);
    /* The first time that a ref has moved, the next poll is expected to bring the new commit. */
    bool waits = outcome->moved && row->retries == 0;
    apply_git_stack_enter(apply, row, waits ? GIT_PENDING : failed ? GIT_FAILED : GIT_DEPLOYED);
    row->retries = failed && outcome->retry ? row->retries + 1 : 0;
    row->forced &= row->retries > 0;
    if (waits) {
        poll_again(apply, row->source);
    } else {
        apply_git_set_text(&row->error, outcome->error);
        row->held = outcome->held;
        row->rewritten = outcome->rewritten;
        row->awaits_image = outcome->awaits_image;
    }
    if (row->applied)
        set_warnings(row, outcome);
    apply_git_set_text(&row->log, outcome->log);
}

int apply_git_end(struct apply *apply, const struct change_git_end *change, struct err *err)
{
    const struct git_outcome *outcome = &change->outcome;
    cleanup_of(git_stack) struct git_stack row = {0};
    if (apply_get(apply, TABLE_GIT_STACK, change->stack_id, &row, err) < 0)
        return err->code;
    if (row.state != GIT_DEPLOYING || row.token_id != change->token_id)
        return err_set(err, ERR_CONFLICT,
                       "the deploy of %s was superseded: it was canceled, or a newer one began",
                       row.name);
    const bool was_called = row.is_called;
    if (outcome->unchanged)
        end_unchanged(apply, &row);
    else
        end_attempt(apply, &row, outcome);
    if (row.applied)
        row.attempt = GIT_NEW_COMMIT;
    if (*str_or_empty(outcome->subject))
        apply_git_set_text(&row.subject, outcome->subject);
    if (was_called)
        apply_git_stack_look_again(apply, &row);
    apply_put(apply, TABLE_GIT_STACK, &row);
    return 0;
}

/* --- the stack's change ----------------------------------------------------------------------- */

static bool has_made(const struct git_stack *row, const char *volume)
{
    for (size_t i = 0; i < row->volumes_n; i++)
        if (str_equal(row->volumes[i], volume))
            return true;
    return false;
}

static int refuse_volume(const char *name, struct err *err)
{
    return err_set(err, ERR_EXISTS,
                   "volume %.100s exists already, and a preview must start with its own volumes; "
                   "remove it, or rename the branch",
                   name);
}

/* A preview deletes its volumes in the end, so it may only use those that it has created. */
static int claim_volumes(struct apply *apply, const struct change_stack_deploy *change,
                         struct git_stack *row, struct err *err)
{
    for (size_t i = 0; i < change->volumes_n + change->own_volumes_n; i++) {
        cleanup_of(volume) struct volume volume = {0};
        const char *name =
            str_or_empty(i < change->volumes_n ? change->volumes[i]
                                               : change->own_volumes[i - change->volumes_n].name);
        if (has_made(row, name))
            continue;
        if (store_find(apply->store, TABLE_VOLUME, name, &volume) == 0)
            return refuse_volume(name, err);
        LIST_ADD(row->volumes) = str_copy(name);
    }
    for (size_t i = 0; i < change->services_n; i++)
        for (size_t k = 0; k < change->services[i].spec.mounts_n; k++) {
            const struct mount_spec *m = &change->services[i].spec.mounts[k];
            if (m->kind == MOUNT_VOLUME && *str_or_empty(m->source) && !has_made(row, m->source))
                return refuse_volume(m->source, err);
        }
    return 0;
}

static int claim_preview(struct apply *apply, const struct change_stack_deploy *change,
                         struct git_stack *row, struct err *err)
{
    if (!row->owns_stack &&
        (change->expected_revision != 0 || git_stack_has_slot_data(apply->store, row->name)))
        return err_set_reason(err, ERR_EXISTS, REASON_STACK_EXISTS, row->name,
                              "stack %s, or data left from it, exists already; remove that, or "
                              "rename the branch to give the preview another name",
                              row->name);
    row->owns_stack = true;
    return claim_volumes(apply, change, row, err);
}

int apply_git_on_deploy(struct apply *apply, const struct change_stack_deploy *change,
                        struct err *err)
{
    cleanup_of(git_stack) struct git_stack row = {0};
    if (store_count(apply->store, TABLE_GIT_STACK) == 0 ||
        store_find(apply->store, TABLE_GIT_STACK, change->name, &row) < 0)
        return 0;
    cleanup_free char *project = git_source_project(row.source);
    if (!str_equal(change->project, project)) {
        /* Somebody takes the stack over, and with it the data. */
        row.owns_stack = false;
        row.taken_over = true;
        while (row.volumes_n > 0)
            free(row.volumes[--row.volumes_n]);
        free(steal(&row.deployed));
    } else if (row.state != GIT_DEPLOYING || row.applied) {
        /* It passed the check of its token just before that was deleted. */
        return err_set(
            err, ERR_CONFLICT,
            "the deploy of %s from git was superseded: it was canceled, or a newer one began",
            row.name);
    } else {
        if (git_stack_is_preview(&row) && claim_preview(apply, change, &row, err) < 0)
            return err->code;
        if (*str_or_empty(row.yielded))
            apply_git_preview_set_running(apply, &row, true);
        free(steal(&row.yielded));
        if (store_level(apply->store) >= GIT_RECHECK_LEVEL)
            row.applied_index = apply->index;
        row.applied = true;
        row.adopt = row.forced = false;
        apply_git_set_text(&row.deployed, row.commit);
        apply_git_set_text(&row.deployed_ref, row.ref);
    }
    apply_put(apply, TABLE_GIT_STACK, &row);
    return 0;
}
