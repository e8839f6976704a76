/* SPDX-License-Identifier: Apache-2.0 */
#include "store/apply/refound/refounding.h"

#include "base/base.h"
#include "store/apply/refound/surviving_data.h"
#include "store/offsite/data_operation.h"
#include "store/offsite/restored_cluster.h"

bool name_list_has(const struct name_list *list, const char *name)
{
    for (size_t i = 0; i < list->names_n; i++)
        if (str_equal(list->names[i], name))
            return true;
    return false;
}

void name_list_add(struct name_list *list, const char *name)
{
    if (!name_list_has(list, name))
        LIST_ADD(list->names) = str_copy(name);
}

void name_list_release(struct name_list *list)
{
    for (size_t i = 0; i < list->names_n; i++)
        free(list->names[i]);
    free(list->names);
    *list = (struct name_list){0};
}

void refounding_note_names(struct refounding *r, struct name_list *list, const char *before,
                           const char *after)
{
    cleanup_of(names_note) struct names_note note = {str_copy(before), list->names, list->names_n,
                                                     str_copy(after)};
    *list = (struct name_list){0};
    names_note_print(&note, &r->notes);
}

const struct refound_backup *refounding_backup(const struct refounding *r, enum offsite_kind kind,
                                               const char *item)
{
    cleanup_free char *path = offsite_path(kind, item);
    for (size_t i = 0; i < r->offsite->backups_n; i++)
        if (str_equal(r->offsite->backups[i].path, path))
            return &r->offsite->backups[i];
    return NULL;
}

void refounding_add_restore(struct refounding *r, const struct refound_backup *backup,
                            enum offsite_kind kind, const char *source, const char *destination,
                            bool fresh)
{
    cleanup_of(data_operation) struct data_operation row = {0};
    cleanup_free char *name = data_operation_name(kind, destination);
    if (store_find(r->apply->store, TABLE_OFFSITE_RESTORE, name, &row) == 0)
        return;
    record_copy(&data_operation_type, &backup->snapshot, &row);
    row.id = apply_next_id(r->apply);
    row.name = steal(&name);
    row.kind = kind;
    row.source = str_copy(source);
    row.destination = str_copy(destination);
    row.target = str_copy(r->offsite->target.name);
    row.fresh = fresh;
    row.phase = RESTORE_HELD;
    row.created_ms = row.updated_ms = r->apply->now_ms;
    if (kind == OFFSITE_STATE)
        row.note = str_copy(r->notes.data);
    if (kind == OFFSITE_STATE && surviving_data_is_sought(&r->survey, r->refound->cluster.level))
        record_copy(&disk_survey_type, &r->survey, &row.survey);
    apply_put(r->apply, TABLE_OFFSITE_RESTORE, &row);
}

static void drop_old_restores(struct refounding *r)
{
    struct data_operation *rows;
    size_t n;
    store_list(r->apply->store, TABLE_OFFSITE_RESTORE, BY_NONE, 0, &rows, &n);
    for (size_t i = 0; i < n; i++) {
        cleanup_free char *path = offsite_path(rows[i].kind, str_or_empty(rows[i].source));
        if (rows[i].fresh && data_operation_is_active(&rows[i]))
            name_list_add(&r->unfinished, path);
        apply_delete(r->apply, TABLE_OFFSITE_RESTORE, rows[i].id);
    }
    record_free_list(&data_operation_type, rows, n);
}

/* A repository that restic has copied has another ID, so no target may match. */
static int keep_target(struct refounding *r, struct err *err)
{
    const struct offsite_target *given = &r->offsite->target;
    cleanup_of(offsite_target) struct offsite_target old = {0};
    bool exists = store_find(r->apply->store, TABLE_OFFSITE_TARGET, given->name, &old) == 0;
    if (!exists && store_count(r->apply->store, TABLE_OFFSITE_TARGET) >= OFFSITE_TARGETS_MAX)
        return err_set(err, ERR_TOOBIG, "too many backup targets (limit %d)", OFFSITE_TARGETS_MAX);
    struct offsite_target row = exists ? old : *given; /* borrows */
    if (!exists) {
        row.id = apply_next_id(r->apply);
        row.created_ms = r->apply->now_ms;
        row.created_index = 0;
    }
    row.url = given->url;
    row.access = given->access;
    apply_put(r->apply, TABLE_OFFSITE_TARGET, &row);
    return 0;
}

static void add_ancestor(struct refounding *r, const char *cluster)
{
    struct offsite_target *targets;
    size_t n;
    int64_t until_ms = r->apply->now_ms;
    for (size_t i = 0; i < r->offsite->backups_n; i++) /* this machine's clock may be behind */
        if (r->offsite->backups[i].snapshot.snapshot_ms > until_ms)
            until_ms = r->offsite->backups[i].snapshot.snapshot_ms;
    store_list(r->apply->store, TABLE_OFFSITE_TARGET, BY_NONE, 0, &targets, &n);
    for (size_t i = 0; i < n; i++) {
        LIST_ADD(targets[i].ancestors) = (struct offsite_ancestor){str_copy(cluster), until_ms};
        apply_put(r->apply, TABLE_OFFSITE_TARGET, &targets[i]);
    }
    record_free_list(&offsite_target_type, targets, n);
}

static void keep_sites(struct refounding *r)
{
    cleanup_of(issuer) struct issuer issuer = {0};
    struct name_list addresses = {0};
    if (store_get(r->apply->store, TABLE_ISSUER, 1, &issuer) < 0)
        return;
    for (size_t i = 0; i < issuer.addresses_n; i++)
        name_list_add(&addresses, issuer.addresses[i]);
    sites_refound(r->apply, &issuer.key);
    if (store_count(r->apply->store, TABLE_CERTIFICATE) > 0)
        buf_puts(&r->notes, "Sites keep their certificates. If the nodes have new addresses, point "
                            "the sites' DNS records at them.\n");
    refounding_note_names(r, &addresses, "Floating IP addresses are switched off",
                          "Once no old node can hold them, run 'wherry ingress address IP'.");
}

static void find_named_token(void *names, const void *row)
{
    const struct token *token = row;
    if (token->kind == TOKEN_CALL && *str_or_empty(token->name))
        name_list_add(names, token->name);
}

static void note_access(struct refounding *r, const struct cluster *old)
{
    struct name_list tokens = {0};
    if (!r->offsite->keep_tokens)
        store_each(r->apply->store, TABLE_TOKEN, find_named_token, &tokens);
    if (r->offsite->keep_tokens)
        buf_puts(&r->notes, "The old cluster's client tokens work here, even if you revoked them "
                            "after the backup. Check 'wherry token ls'.\n");
    else if (tokens.names_n == 0)
        buf_puts(&r->notes, "The old cluster's tokens and logins no longer work.\n");
    refounding_note_names(r, &tokens, "The old cluster's tokens no longer work",
                          "Create those that you need again with 'wherry token create'. A restore "
                          "with --keep-tokens keeps them.");
    if (str_starts(r->offsite->target.url, "sftp:"))
        buf_printf(
            &r->notes,
            "Backup target %s now logs in with the ssh key that you gave. To replace it, run "
            "'wherry backup target set' with --ssh-key.\n",
            r->offsite->target.name);
    if (old->keys.locked)
        buf_puts(&r->notes, "The cluster is still locked with its old unlock key. If you lost that "
                            "key, run 'wherry cluster lock key' now, before a node restarts.\n");
}

static void find_git_source(void *names, const void *row)
{
    name_list_add(names, ((const struct git_source *)row)->name);
}

/* apply_git_sources_refound() pauses them. */
static void note_git_sources(struct refounding *r)
{
    struct name_list sources = {0};
    store_each(r->apply->store, TABLE_GIT_SOURCE, find_git_source, &sources);
    refounding_note_names(r, &sources, "Git sources are paused",
                          "Once the data is back, run 'wherry git resume NAME'.");
}

int refound_offsite(struct apply *apply, const struct refound *refound, const struct cluster *old,
                    const struct node *nodes, size_t nodes_n, struct err *err)
{
    struct refounding r = {.apply = apply,
                           .refound = refound,
                           .offsite = refound->offsite,
                           .nodes = nodes,
                           .nodes_n = nodes_n};
    const struct refound_backup *state = refounding_backup(&r, OFFSITE_STATE, "");
    check(state);
    if (keep_target(&r, err) < 0)
        return err->code;
    add_ancestor(&r, old->uuid);
    drop_old_restores(&r);
    refounding_match_nodes(&r);
    refounding_plan_data(&r);
    refounding_move_constraints(&r);
    keep_sites(&r);
    note_access(&r, old);
    note_git_sources(&r);
    r.survey.wanted = !r.offsite->goes_back && refound->cluster.level >= DISK_SURVEY_LEVEL;
    refounding_add_restore(&r, state, OFFSITE_STATE, old->uuid, "", false);
    name_list_release(&r.unfinished);
    buf_release(&r.notes);
    record_release(&disk_survey_type, &r.survey);
    return 0;
}
