/* SPDX-License-Identifier: Apache-2.0 */
/* Previews: one stack for each matching branch, until the branch is deleted or its time is up. */
#include "store/apply/git/apply_git.h"

#include "base/base.h"
#include "base/digest.h"
#include "store/git/git_stack.h"
#include "store/level.h"
#include "store/owner.h"

enum {
    LABEL_MAX = 36, /* leaves room for another host's label in front, and for the source's name */
    SOURCE_SHOWN_MAX = 26,
    HASH_DIGITS = 6,
    TENANT_ROWS_MAX = 100, /* with those of expired previews */
};

/* "Feature/Cart_2" becomes "feature-cart-2". A name that is long or has no letters, and with
 * @unique any name, ends with a hash. */
static char *label_of(const char *source, const char *branch, bool unique)
{
    struct buf out = BUF_INIT;
    unsigned char hash[DIGEST_BYTES];
    char hex[HASH_DIGITS + 1];
    bool gap = false;
    for (const char *c = branch; *c; c++) {
        int lower = *c >= 'A' && *c <= 'Z' ? *c - 'A' + 'a' : (unsigned char)*c;
        bool plain = (lower >= 'a' && lower <= 'z') || (lower >= '0' && lower <= '9');
        if (plain)
            buf_printf(&out, "%s%c", gap && out.len ? "-" : "", lower);
        gap = !plain;
    }
    if (!unique && out.len > 0 && out.len <= LABEL_MAX)
        return buf_take(&out);
    cleanup_free char *start = buf_take(&out);
    cleanup_free char *both = str_printf("%s/%s", source, branch);
    int len = (int)strnlen(start, LABEL_MAX - HASH_DIGITS - 1);
    digest_of(both, strlen(both), hash);
    hex_encode(hash, HASH_DIGITS / 2, hex);
    return str_printf("%.*s%s%s", len, start, len > 0 && start[len - 1] != '-' ? "-" : "", hex);
}

static bool is_taken(struct apply *apply, const char *name)
{
    cleanup_of(git_stack) struct git_stack row = {0};
    cleanup_of(stack) struct stack stack = {0};
    return store_find(apply->store, TABLE_GIT_STACK, name, &row) == 0 ||
           store_find(apply->store, TABLE_STACK, name, &stack) == 0;
}

/* A removed stack leaves its generated secrets to the next stack of its name. */
static bool has_secrets(struct apply *apply, const char *name)
{
    struct content *contents;
    size_t n;
    bool found = false;
    rows_mentioning(apply->store, TABLE_CONTENT, MENTION_STACK, name, &contents, &n);
    for (size_t i = 0; i < n; i++)
        found |= str_equal(contents[i].stack, name) && contents[i].generate > 0;
    record_free_list(&content_type, contents, n);
    return found;
}

struct trace_search {
    struct store *store;
    const char *stack;
    bool found;
};

static void match_token(void *arg, const void *row)
{
    struct trace_search *search = arg;
    search->found |= token_lists(row, search->stack);
}

static void match_volume(void *arg, const void *row)
{
    struct trace_search *search = arg;
    search->found |= str_equal(owner_of_volume(search->store, row).stack, search->stack);
}

/* A token sees the previews of its stacks, so their names must never have been another's. */
static bool has_traces(struct store *store, const char *name)
{
    struct trace_search search = {store, name, git_stack_has_slot_data(store, name)};
    store_each(store, TABLE_TOKEN, match_token, &search);
    store_each(store, TABLE_VOLUME, match_volume, &search);
    return search.found;
}

static bool is_of_tenant(struct store *store, const struct git_source *source)
{
    cleanup_of(token) struct token owner = {0};
    return store_level(store) >= OWNER_LEVEL &&
           git_source_owner(store, source, 0, &owner, NULL) == 0 && owner.stacks_n > 0;
}

/* With two hyphens, a tenant's branches take no names that people give to stacks. */
static bool create(struct apply *apply, const struct git_source *source, const struct git_ref *ref)
{
    const char *hyphens = is_of_tenant(apply->store, source) ? "--" : "-";
    const bool is_seen =
        store_level(apply->store) >= OWNER_LEVEL && stack_has_tenant(apply->store, source->name);
    for (int unique = 0; unique <= 1; unique++) {
        cleanup_free char *label = label_of(source->name, git_ref_short(ref->name), unique);
        cleanup_of(git_stack) struct git_stack row = {
            .name = str_printf("%.*s%s%s", SOURCE_SHOWN_MAX + 1 - (int)strlen(hyphens),
                               source->name, hyphens, label),
            .source = str_copy(source->name),
            .host = str_printf("%s.%s", label, str_or_empty(source->settings.preview_domain))};
        if (is_taken(apply, row.name) ||
            (!unique &&
             (has_secrets(apply, row.name) || (is_seen && has_traces(apply->store, row.name)))))
            continue;
        row.id = apply_next_id(apply);
        apply_git_stack_want(apply, &row, ref);
        apply_event(apply, "stack", row.name, "preview of branch %s added",
                    git_ref_short(ref->name));
        return true;
    }
    return false;
}

static void begin_removal(struct apply *apply, struct git_stack *row, bool expires)
{
    struct err ignored; /* it may have been removed by hand */
    if (row->state == GIT_EXPIRED) {
        apply_delete(apply, TABLE_GIT_STACK, row->id);
        return;
    }
    if (row->state != GIT_REMOVING) {
        apply_event(apply, "stack", row->name, "preview %s",
                    expires ? "expired" : "is no longer needed");
        if (row->owns_stack)
            apply_stack_remove(apply, &(struct change_stack_remove){row->name}, &ignored);
        free(steal(&row->error));
        apply_git_stack_enter(apply, row, GIT_REMOVING);
    }
    row->expires = expires;
    apply_put(apply, TABLE_GIT_STACK, row);
}

/* Returns whether the preview counts against the limit. */
static bool follow(struct apply *apply, const struct git_source *source, struct git_stack *row,
                   const struct git_ref *branch)
{
    bool moved = branch && !str_equal(row->commit, branch->commit);
    if (!branch || (moved && row->state == GIT_EXPIRED)) {
        begin_removal(apply, row, false);
        return false;
    }
    if (row->state == GIT_REMOVING || row->state == GIT_EXPIRED)
        return false;
    char *host = str_printf("%.*s.%s", (int)strcspn(row->host, "."), row->host,
                            str_or_empty(source->settings.preview_domain));
    moved |= !str_equal(host, row->host);
    free(row->host);
    row->host = host;
    if (moved)
        apply_git_stack_want(apply, row, branch);
    return true;
}

void apply_git_previews_follow(struct apply *apply, struct git_source *source,
                               const struct git_ref *branches, size_t n)
{
    const int64_t limit = source->settings.preview_limit ?: GIT_PREVIEWS_DEFAULT;
    const size_t rows_max = is_of_tenant(apply->store, source) ? TENANT_ROWS_MAX : SIZE_MAX;
    cleanup_free bool *has_row = mem_alloc(n, sizeof(bool));
    struct git_stack *rows;
    size_t rows_n;
    int64_t active = 0;
    git_stacks_of(apply->store, source->name, &rows, &rows_n);
    for (size_t i = 0; i < rows_n; i++) {
        size_t k = 0;
        if (!git_stack_is_preview(&rows[i]))
            continue;
        while (k < n && !str_equal(branches[k].name, rows[i].ref))
            k++;
        if (k < n)
            has_row[k] =
                rows[i].state != GIT_EXPIRED || str_equal(rows[i].commit, branches[k].commit);
        active += follow(apply, source, &rows[i], k < n ? &branches[k] : NULL);
    }
    record_free_list(&git_stack_type, rows, rows_n);
    source->waiting = 0;
    for (size_t k = 0; k < n; k++) {
        if (has_row[k])
            continue;
        if (active < limit && rows_n < rows_max &&
            store_count(apply->store, TABLE_GIT_STACK) < GIT_STACKS_MAX &&
            create(apply, source, &branches[k])) {
            active++;
            rows_n++;
        } else {
            source->waiting++;
        }
    }
}

/* Generated secrets outlive a stack, and a refused deploy leaves its configs and secrets. */
static void remove_contents(struct apply *apply, const struct git_stack *row)
{
    struct content *contents;
    struct err ignored; /* it is gone already, or another stack uses it */
    size_t n;
    rows_mentioning(apply->store, TABLE_CONTENT, MENTION_STACK, row->name, &contents, &n);
    for (size_t i = 0; i < n; i++)
        if (str_equal(contents[i].stack, row->name) && contents[i].generate > 0 &&
            contents[i].version == 1 && contents[i].created_index > row->created_index)
            apply_content_remove(
                apply, &(struct change_content_remove){contents[i].kind, contents[i].base},
                &ignored);
    record_free_list(&content_type, contents, n);
    contents_collect(apply, row->name);
}

/* Its branch may have a new commit by now, or another one waits for its place. */
static void finish_removal(struct apply *apply, struct git_stack *row)
{
    cleanup_of(git_source) struct git_source source = {0};
    if (!row->taken_over)
        remove_contents(apply, row);
    apply_event(apply, "stack", row->name, "preview removed");
    if (row->expires) {
        apply_git_stack_enter(apply, row, GIT_EXPIRED);
        row->owns_stack = false;
        while (row->volumes_n > 0)
            free(row->volumes[--row->volumes_n]);
        free(steal(&row->error));
        free(steal(&row->log));
        free(steal(&row->deployed));
        free(steal(&row->yielded));
        apply_put(apply, TABLE_GIT_STACK, row);
    } else {
        apply_delete(apply, TABLE_GIT_STACK, row->id);
    }
    if (store_find(apply->store, TABLE_GIT_SOURCE, row->source, &source) < 0)
        return;
    source.requests++;
    apply_put(apply, TABLE_GIT_SOURCE, &source);
}

void apply_git_preview_set_running(struct apply *apply, const struct git_stack *row, bool start)
{
    cleanup_of(stack) struct stack stack = {0};
    struct service *services;
    struct err ignored; /* it is being removed */
    size_t n;
    if (!row->owns_stack || store_find(apply->store, TABLE_STACK, row->name, &stack) < 0)
        return;
    store_list(apply->store, TABLE_SERVICE, BY_STACK_ID, stack.id, &services, &n);
    for (size_t i = 0; i < n; i++)
        apply_service_stop(
            apply,
            &(struct change_service_stop){.stack = row->name,
                                          .service = services[i].name,
                                          .start = start,
                                          .cause = start ? STOP_MANUAL : STOP_YIELDED},
            &ignored);
    record_free_list(&service_type, services, n);
}

int apply_git_preview(struct apply *apply, const struct change_git_preview *change, struct err *err)
{
    cleanup_of(git_stack) struct git_stack row = {0};
    if (apply_get(apply, TABLE_GIT_STACK, change->stack_id, &row, err) < 0)
        return err->code;
    if (row.modified_index != change->expected_index || !git_stack_is_preview(&row) ||
        row.state == GIT_EXPIRED)
        return err_set(err, ERR_CONFLICT, "preview %s was modified concurrently", row.name);
    if (*str_or_empty(change->yields)) {
        apply_event_as(apply, EVENT_WARNING, "stack", row.name, "%s", change->yields);
        apply_git_preview_set_running(apply, &row, false);
        apply_git_set_text(&row.yielded, change->yields);
        apply_put(apply, TABLE_GIT_STACK, &row);
    } else if (row.state != GIT_REMOVING) {
        begin_removal(apply, &row, true);
    } else if (*str_or_empty(change->error)) {
        apply_git_set_text(&row.error, change->error);
        apply_put(apply, TABLE_GIT_STACK, &row);
    } else {
        finish_removal(apply, &row);
    }
    return 0;
}
