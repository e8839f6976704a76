/* SPDX-License-Identifier: Apache-2.0 */
#include "store/apply/quota/old_versions.h"

#include "base/base.h"
#include "store/deploy/deploy_history.h"
#include "store/level.h"

enum {
    FRESH_MS = 10 * 60 * 1000, /* a deploy adds its versions before it is applied */
};

/* What has one version. The rows go with it, because a later version may get its number again. */
struct holders {
    int64_t *revisions, *records;
    size_t revisions_n, records_n;
    bool is_needed;
};

static void find_service_holders(struct apply *apply, const struct content *version,
                                 const char *source, struct holders *holders)
{
    cleanup_free char *name = content_row_name(version->kind, source);
    struct service *services;
    struct revision *revisions;
    size_t n;
    rows_mentioning(apply->store, TABLE_SERVICE, MENTION_CONTENT, name, &services, &n);
    for (size_t i = 0; i < n; i++)
        holders->is_needed |= spec_has_content(&services[i].spec, version->kind, source);
    record_free_list(&service_type, services, n);
    rows_mentioning(apply->store, TABLE_REVISION, MENTION_CONTENT, name, &revisions, &n);
    for (size_t i = 0; i < n; i++)
        if (spec_has_content(&revisions[i].spec, version->kind, source)) {
            holders->is_needed |= revision_is_needed(apply, &revisions[i]);
            LIST_ADD(holders->revisions) = revisions[i].id;
        }
    record_free_list(&revision_type, revisions, n);
}

static void find_record_holders(const struct deploy_history *history, enum content_kind kind,
                                const char *source, struct holders *holders)
{
    for (size_t i = 0; i < history->n; i++)
        if (deploy_record_has_content(&history->records[i], kind, source)) {
            holders->is_needed |= deploy_history_needs(history, &history->records[i]);
            LIST_ADD(holders->records) = history->records[i].id;
        }
}

static bool drop_version(struct apply *apply, const struct deploy_history *history,
                         const struct content *head)
{
    cleanup_of(content) struct content version = {0};
    cleanup_free char *source = content_source(head);
    struct holders holders = {0};
    find_service_holders(apply, head, source, &holders);
    find_record_holders(history, head->kind, source, &holders);
    cleanup_free int64_t *revisions = holders.revisions;
    cleanup_free int64_t *records = holders.records;
    if (holders.is_needed)
        return false;
    check(store_get(apply->store, TABLE_CONTENT, head->id, &version) == 0);
    const bool is_history = holders.revisions_n + holders.records_n > 0;
    if (version.generate > 0 || (!is_history && apply->now_ms - version.created_ms < FRESH_MS))
        return false;
    for (size_t i = 0; i < holders.revisions_n; i++)
        apply_delete(apply, TABLE_REVISION, revisions[i]);
    for (size_t i = 0; i < holders.records_n; i++)
        apply_delete(apply, TABLE_DEPLOY_RECORD, records[i]);
    apply_delete(apply, TABLE_CONTENT, version.id);
    apply_event(apply, "stack", version.stack,
                "version %" PRId64 " of %s %s removed to make room%s", version.version,
                content_kind_names[version.kind], version.base,
                is_history ? ", with the earlier deploys that had it" : "");
    return true;
}

bool old_versions_drop_one(struct apply *apply, const char *stack)
{
    cleanup_of(stack) struct stack row = {0};
    cleanup_history struct deploy_history history = {0};
    struct content *versions;
    size_t n;
    bool has_dropped = false;
    if (store_level(apply->store) < DEPLOY_RECORD_LEVEL)
        return false;
    if (store_find(apply->store, TABLE_STACK, stack, &row) == 0)
        history = deploy_history_read(apply->store, &row, apply->now_ms);
    contents_of_stack(apply, stack, &versions, &n); /* the oldest first */
    for (size_t i = 0; i < n && !has_dropped; i++)
        has_dropped =
            str_equal(versions[i].stack, stack) && drop_version(apply, &history, &versions[i]);
    record_free_list(&content_type, versions, n);
    return has_dropped;
}
