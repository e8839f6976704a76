/* SPDX-License-Identifier: Apache-2.0 */
#include "node/monitor/status/diagnose_git.h"

#include "base/base.h"
#include "base/reason.h"
#include "node/monitor/status/diagnose.h"
#include "node/monitor/status/git_describe.h"
#include "node/security/auth/rights.h"
#include "store/git/git_stack.h"
#include "store/git/undone_release.h"
#include "store/quota/preview_yield.h"

#define KIND "git"

/* So that a notifier of that stack reports the findings from @first on. */
static void assign(struct health_reply *to, size_t first, const char *stack)
{
    for (size_t i = first; i < to->findings_n; i++)
        to->findings[i].stack = str_copy(stack);
}

static void judge_source(struct store *store, const struct git_source *source, int64_t now_ms,
                         struct health_reply *to)
{
    const char *name = source->name;
    cleanup_of(token) struct token owner = {0};
    cleanup_free char *advice = NULL;
    struct err why;
    if (source->paused) {
        advice = str_printf("wherry git resume %s", name);
        struct health_finding *f =
            diagnose_add(to, REASON_GIT_PAUSED, FINDING_NOTE, KIND, name, advice,
                         "this git source is paused, so new commits are not deployed");
        diagnose_offer(f, ACTION_RESUME_GIT, (struct action_names){.name = name});
    } else if (git_source_owner(store, source, now_ms, &owner, &why) < 0) {
        advice = str_printf("run 'wherry git set %s --as NAME' with a user or token whose rights "
                            "all who can push may have",
                            name);
        diagnose_add(to, REASON_GIT_TOKEN_REVOKED, FINDING_WARNING, KIND, name, advice,
                     "new commits are not deployed: %s", why.msg);
    } else if (*str_or_empty(source->problem)) {
        advice = str_printf("check the URL and credentials in 'wherry git inspect %s'", name);
        diagnose_add(to, REASON_GIT_POLL_FAILED, FINDING_WARNING, KIND, name, advice,
                     "new commits are not deployed: %s", source->problem);
    } else if (source->waiting > 0) {
        advice = str_printf("delete branches, or run 'wherry git set %s --preview-limit N'", name);
        diagnose_add(to, REASON_GIT_PREVIEW_LIMIT, FINDING_NOTE, KIND, name, advice,
                     "the limit of previews is reached; branches without a preview: %" PRId64,
                     source->waiting);
    }
}

static void note_rollback(struct store *store, const struct git_stack *row, bool is_paused,
                          struct health_reply *to)
{
    cleanup_of(undone_release) struct undone_release undone = {0};
    if (git_stack_is_preview(row) || !undone_release_find_any(store, row, &undone))
        return;
    cleanup_free char *advice =
        str_printf("push a fix, or run 'wherry git sync --force %s'", row->name);
    struct health_finding *f = diagnose_add(
        to, REASON_GIT_ROLLED_BACK, FINDING_NOTE, KIND, row->name, advice,
        "the stack was rolled back, and is not deployed again until a commit changes it");
    if (!is_paused)
        diagnose_offer(f, ACTION_ACCEPT_COMMIT,
                       (struct action_names){.name = row->name, .commit = row->commit});
}

static void note_awaited_work(struct store *store, const struct git_stack *row, int64_t now_ms,
                              struct health_reply *to)
{
    cleanup_free char *work = git_stack_awaited_work(store, row, now_ms);
    cleanup_free char *advice =
        str_printf("to deploy it at once, run 'wherry git sync --force %s'", row->name);
    if (work)
        diagnose_add(to, REASON_WAITING_FOR_DEPENDENCY, FINDING_NOTE, KIND, row->name,
                     git_stack_is_preview(row) ? "" : advice, "commit %.7s waits for %s to finish",
                     str_or_empty(row->commit), work);
}

static void note_queueing(struct store *store, const struct git_stack *row, int64_t now_ms,
                          struct health_reply *to)
{
    const char *obstacle = git_describe_queueing(store, row, now_ms);
    if (obstacle)
        diagnose_add(to, REASON_GIT_DEPLOY_QUEUED, FINDING_NOTE, KIND, row->name,
                     "see 'wherry git ls', and end a deploy that hangs with 'wherry cancel STACK'",
                     "commit %.7s waits for %s", row->commit, obstacle);
}

/* A branch that does not deploy is no fault of the cluster. */
static void judge_stack(struct store *store, const struct git_stack *row, struct health_reply *to)
{
    cleanup_of(git_source) struct git_source source = {0};
    cleanup_free char *advice = str_printf("see 'wherry git log %s'", row->name);
    store_find(store, TABLE_GIT_SOURCE, row->source, &source);
    const bool is_note = git_stack_is_preview(row) || source.paused;
    cleanup_free char *absence = git_describe_absence(store, row);
    if (absence) {
        cleanup_free char *stop =
            git_stack_is_preview(row)
                ? str_copy("")
                : str_printf("to stop following the repository, run 'wherry git rm %s'", row->name);
        diagnose_add(to, REASON_GIT_DEPLOY_FAILED, is_note ? FINDING_NOTE : FINDING_WARNING, KIND,
                     row->name, stop, "%s", absence);
    }
    if (row->warnings_n > 0 && !absence && !git_stack_is_preview(row)) {
        cleanup_free char *all = str_printf("see 'wherry git ls %s'", row->name);
        diagnose_add(to, REASON_GIT_DEPLOY_WARNINGS, FINDING_NOTE, KIND, row->name,
                     row->warnings_n > 1 ? all : "", "its last deploy warned: %s",
                     row->warnings[0]);
    }
    if (row->canceled) {
        cleanup_free char *again =
            str_printf("push a new commit, or run 'wherry git sync %s'", row->source);
        diagnose_add(to, REASON_GIT_DEPLOY_CANCELED, FINDING_NOTE, KIND, row->name, again,
                     "the deploy of commit %.7s was canceled", str_or_empty(row->commit));
        return;
    }
    if (row->held && *str_or_empty(row->error)) {
        cleanup_free char *accept = str_printf("push a fix, or see 'wherry git log %s'", row->name);
        struct health_finding *f =
            diagnose_add(to, REASON_GIT_COMMIT_HELD, is_note ? FINDING_NOTE : FINDING_WARNING, KIND,
                         row->name, accept, "commit %.7s is held back from deployment: %s",
                         str_or_empty(row->commit), row->error);
        if (!is_note) /* neither a preview nor a paused source can be forced */
            diagnose_offer(f, ACTION_ACCEPT_COMMIT,
                           (struct action_names){.name = row->name, .commit = row->commit});
        return;
    }
    cleanup_free char *rollback = git_stack_setback(store, row);
    if (!rollback && !*str_or_empty(row->error)) {
        note_rollback(store, row, source.paused, to);
        return;
    }
    if (row->awaits_image && row->state != GIT_REMOVING)
        diagnose_add(to, REASON_GIT_AWAITS_IMAGE, FINDING_NOTE, KIND, row->name, "",
                     "commit %.7s waits for its image: %s", str_or_empty(row->commit), row->error);
    else if (row->state == GIT_REMOVING)
        diagnose_add(to, REASON_GIT_PREVIEW_STUCK, FINDING_WARNING, KIND, row->name, "",
                     "the removal of this preview is being retried: %s", row->error);
    else if (rollback && preview_yield_is_done(store, row))
        diagnose_add(to, REASON_GIT_DEPLOY_FAILED, FINDING_NOTE, KIND, row->name, "", "%s",
                     rollback);
    else if (row->retries == 0 || !*str_or_empty(source.problem))
        diagnose_add(to, REASON_GIT_DEPLOY_FAILED, is_note ? FINDING_NOTE : FINDING_WARNING, KIND,
                     row->name, advice, "its last deploy failed: %s", rollback ?: row->error);
}

void diagnose_git(struct store *store, const struct caller *caller, int64_t now_ms,
                  struct health_reply *to)
{
    struct git_source *sources;
    struct git_stack *rows;
    size_t sources_n, rows_n;
    store_list(store, TABLE_GIT_SOURCE, BY_NONE, 0, &sources, &sources_n);
    store_list(store, TABLE_GIT_STACK, BY_NONE, 0, &rows, &rows_n);
    for (size_t i = 0; i < sources_n; i++) {
        size_t first = to->findings_n;
        if (caller_sees(caller, sources[i].name))
            judge_source(store, &sources[i], now_ms, to);
        assign(to, first, sources[i].name);
    }
    for (size_t i = 0; i < rows_n; i++) {
        size_t first = to->findings_n;
        if (caller_holds(caller, rows[i].source) || caller_holds(caller, rows[i].name)) {
            judge_stack(store, &rows[i], to);
            note_awaited_work(store, &rows[i], now_ms, to);
            note_queueing(store, &rows[i], now_ms, to);
        }
        assign(to, first, rows[i].source);
    }
    record_free_list(&git_source_type, sources, sources_n);
    record_free_list(&git_stack_type, rows, rows_n);
}
