/* SPDX-License-Identifier: Apache-2.0 */
/* Writes and trims the audit trail (store/audit_trail.h). */
#include "store/apply/apply.h"

#include "base/base.h"
#include "base/digest.h"
#include "store/level.h"
#include "store/spec/autoscale.h"

static bool is_routine(const char *author)
{
    return !*author || str_equal(author, AUTHOR_AUTO_UPDATE) ||
           str_equal(author, AUTHOR_AUTO_ROLLBACK) || str_equal(author, AUTHOR_AUTOSCALER);
}

/* Each preview deploys with a token of its own, and whoever can push can make any number. */
static char *account_name(struct store *store, const char *author)
{
    static const char git[] = "token git.";
    cleanup_of(git_stack) struct git_stack row = {0};
    if (!str_starts(author, git))
        return author_person(author);
    store_find(store, TABLE_GIT_STACK, author + strlen(git), &row);
    return str_printf("git source %s", str_or_empty(row.source));
}

static int64_t account_of(struct store *store, const char *author)
{
    cleanup_free char *name = account_name(store, author);
    unsigned char hash[DIGEST_BYTES];
    struct digest *digest = digest_new();
    digest_update(digest, name, strlen(name));
    digest_final(digest, hash);
    int64_t account = 0;
    for (size_t i = 0; i < sizeof(account) - 1; i++)
        account = account << 8 | hash[i];
    return account;
}

/* The newest entry is never dropped, so no ID is used twice. */
static int64_t next_id(struct store *store)
{
    sqlite3_stmt *stmt = sql(&store->sql, SQL_AUDIT_NEWEST);
    check(sql_step(stmt));
    const int64_t newest = sqlite3_column_int64(stmt, 0); /* 0 when there is none */
    sql_reset(stmt);
    return newest + 1;
}

void audit_trail_add(struct apply *apply, const struct event *event)
{
    struct store *store = apply->store;
    const char *author = str_or_empty(event->author.name);
    if (is_routine(author) || store_level(store) < AUDIT_LEVEL)
        return;
    struct audit_entry entry = {
        .id = next_id(store), .account = account_of(store, author), .event = *event};
    entry.event.id = entry.event.created_index = entry.event.modified_index = 0;
    apply_put(apply, TABLE_AUDIT_ENTRY, &entry);
    if (store_count(store, TABLE_AUDIT_ENTRY) <= AUDIT_KEPT)
        return;
    sqlite3_stmt *stmt = sql(&store->sql, SQL_AUDIT_DROP);
    sql_int(stmt, 1, AUDIT_DROPPED);
    sql_run(stmt);
}

static bool is_too_long(const struct event *action)
{
    return strlen(str_or_empty(action->kind)) >= AUDIT_TEXT_SIZE ||
           strlen(str_or_empty(action->object)) >= AUDIT_TEXT_SIZE ||
           strlen(str_or_empty(action->text)) >= AUDIT_TEXT_SIZE ||
           strlen(str_or_empty(action->author.name)) >= AUTHOR_NAME_SIZE ||
           strlen(str_or_empty(action->author.commit)) >= AUTHOR_COMMIT_SIZE;
}

int apply_audit_report(struct apply *apply, const struct change_audit_report *change,
                       struct err *err)
{
    if (change->actions_n > AUDIT_REPORT_MAX)
        return err_set(err, ERR_INVALID, "too many actions in one report (limit %d)",
                       AUDIT_REPORT_MAX);
    for (size_t i = 0; i < change->actions_n; i++)
        if (is_too_long(&change->actions[i]))
            return err_set(err, ERR_INVALID, "the description of an action is too long");
    for (size_t i = 0; i < change->actions_n; i++)
        audit_trail_add(apply, &change->actions[i]);
    return 0;
}
