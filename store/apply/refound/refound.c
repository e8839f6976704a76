/* SPDX-License-Identifier: Apache-2.0 */
#include "store/apply/refound/refound.h"

#include "store/apply/apply.h"
#include "store/apply/cluster/saved_labels.h"
#include "store/apply/network/address.h"
#include "store/apply/offsite/apply_offsite.h"
#include "store/apply/refound/refounding.h"
#include "store/apply/storage/host_paths.h"
#include "store/apply/storage/storage_marks.h"
#include "store/level.h"
#include "store/offsite/data_operation.h"

#include "base/base.h"
#include "store/apply/git/apply_git.h"
#include "store/apply/state_check.h"
#include "store/apply/storage/apply_replication.h"
#include "store/secret/sealed_value.h"

/* --- what goes -------------------------------------------------------------------------------- */

/* A complete task of a job keeps its row, on no member. */
static void keep_complete(struct apply *apply, struct task *task)
{
    addresses_return(apply->store, task->addresses, task->addresses_n, task->id);
    record_free_list(&task_address_type, task->addresses, task->addresses_n);
    task->addresses = NULL;
    task->addresses_n = 0;
    task->node_id = 0;
    apply_put(apply, TABLE_TASK, task);
}

static void drop_tasks(struct apply *apply, struct refound_result *result)
{
    struct task *tasks;
    size_t n;
    store_list(apply->store, TABLE_TASK, BY_NONE, 0, &tasks, &n);
    for (size_t i = 0; i < n; i++) {
        if (tasks[i].state == TASK_COMPLETE && tasks[i].desired == DESIRED_RUN) {
            keep_complete(apply, &tasks[i]);
        } else {
            task_delete(apply, &tasks[i]);
            result->tasks++;
        }
    }
    record_free_list(&task_type, tasks, n);
}

static void drop_tokens(struct apply *apply, bool keep_clients, struct refound_result *result)
{
    struct token *tokens;
    size_t n;
    store_list(apply->store, TABLE_TOKEN, BY_NONE, 0, &tokens, &n);
    for (size_t i = 0; i < n; i++) {
        if (keep_clients && tokens[i].kind == TOKEN_CALL)
            continue;
        apply_delete(apply, TABLE_TOKEN, tokens[i].id);
        result->tokens++;
    }
    record_free_list(&token_type, tokens, n);
}

static void drop_nodes(struct apply *apply, const struct node *nodes, size_t n)
{
    for (size_t i = 0; i < n; i++)
        apply_delete(apply, TABLE_NODE, nodes[i].id);
    apply->store->meta.last_node_id = 0;
}

static void drop_requests(struct apply *apply)
{
    sqlite3_stmt *stmt = sql(&apply->store->sql, SQL_REQUEST_DROP);
    sql_int(stmt, 1, apply->store->meta.last_request);
    sql_run(stmt);
}

static void drop_rows(struct apply *apply, enum table table)
{
    const struct record_type *type = store_table_type(table);
    char *rows;
    size_t n;
    store_list(apply->store, table, BY_NONE, 0, &rows, &n);
    for (size_t i = 0; i < n; i++) {
        int64_t id; /* the first field of every row */
        memcpy(&id, rows + i * type->size, sizeof(id));
        apply_delete(apply, table, id);
    }
    record_free_list(type, rows, n);
}

/* The new cluster's key cannot decrypt these passwords, so the user must log in again. */
static void list_logins(struct apply *apply, struct refound_result *result)
{
    struct registry *registries;
    size_t n;
    size_t dropped = 0;
    store_list(apply->store, TABLE_REGISTRY, BY_NONE, 0, &registries, &n);
    result->logins = mem_alloc(n + 1, sizeof(char *));
    for (size_t i = 0; i < n; i++)
        if (registries[i].password.data.len > 0)
            result->logins[dropped++] = str_copy(registries[i].name);
    record_free_list(&registry_type, registries, n);
}

static void drop_sealed_values(struct apply *apply, const struct sealed_value *kind)
{
    const struct record_type *type = store_table_type(kind->table);
    char *rows;
    size_t n;
    store_list(apply->store, kind->table, BY_NONE, 0, &rows, &n);
    for (size_t i = 0; i < n; i++) {
        sealed_value_drop(kind, rows + i * type->size);
        apply_put(apply, kind->table, rows + i * type->size);
    }
    record_free_list(type, rows, n);
}

/* Nor does it open secrets: they are there by name, and due. */
static void empty_secrets(struct apply *apply, struct refound_result *result)
{
    struct content *contents;
    size_t n;
    store_list(apply->store, TABLE_CONTENT, BY_NONE, 0, &contents, &n);
    for (size_t i = 0; i < n; i++) {
        if (contents[i].kind != CONTENT_SECRET || contents[i].key.data.len == 0)
            continue;
        bytes_set(&contents[i].data, NULL, 0);
        bytes_set(&contents[i].key.data, NULL, 0);
        contents[i].key.generation = 0;
        apply_put(apply, TABLE_CONTENT, &contents[i]);
        result->secrets++;
    }
    record_free_list(&content_type, contents, n);
}

/* --- volumes ---------------------------------------------------------------------------------- */

static const char *name_of(const struct node *nodes, size_t n, int64_t id)
{
    for (size_t i = 0; i < n; i++)
        if (nodes[i].id == id)
            return nodes[i].name;
    return "";
}

/* Their content is on machines that may come back under the same name. */
static void unsettle_volumes(struct apply *apply, const struct node *nodes, size_t nodes_n,
                             const struct refound *refound, struct refound_result *result)
{
    struct volume *volumes;
    size_t n;
    store_list(apply->store, TABLE_VOLUME, BY_NONE, 0, &volumes, &n);
    for (size_t i = 0; i < n; i++) {
        struct volume *v = &volumes[i];
        if (v->home_node_id != 0) {
            free(v->home_name);
            v->home_name = str_copy(name_of(nodes, nodes_n, v->home_node_id));
            v->home_node_id = 0;
            v->files_ms = 0;
        }
        if (*str_or_empty(v->home_name) == '\0')
            continue;
        if (refound->forget_homes) {
            free(v->home_name);
            v->home_name = NULL;
            result->homes_forgot++;
        } else if (str_equal(v->home_name, refound->founder.name)) {
            result->homes_here++; /* add_node() makes it so */
        } else {
            result->homes_away++;
        }
        apply_put(apply, TABLE_VOLUME, v);
    }
    record_free_list(&volume_type, volumes, n);
}

static void await_slots(struct apply *apply, bool forget_homes, int64_t saved_id)
{
    struct slot_data *rows;
    size_t n;
    store_list(apply->store, TABLE_SLOT_DATA, BY_NONE, 0, &rows, &n);
    for (size_t i = 0; i < n; i++) {
        cleanup_of(node) struct node node = {0};
        store_find(apply->store, TABLE_NODE, str_or_empty(rows[i].current.node), &node);
        rows[i].awaited = !forget_homes && (rows[i].awaited || node.id != 0);
        rows[i].unknown_first = saved_id + 1;
        rows[i].unknown_last = apply->store->meta.last_id;
        apply_put(apply, TABLE_SLOT_DATA, &rows[i]);
    }
    record_free_list(&slot_data_type, rows, n);
}

/* A slot whose data is still on a target has no other record of it. Its tasks wait until that
 * target has been added again. */
static void drop_restores(struct apply *apply, bool forget_homes)
{
    struct data_operation *rows;
    size_t n;
    store_list(apply->store, TABLE_OFFSITE_RESTORE, BY_NONE, 0, &rows, &n);
    for (struct data_operation *row = rows; n > 0 && row < rows + n; row++) {
        if (forget_homes || !row->fresh || !data_operation_is_active(row) ||
            row->origin != ORIGIN_BACKUP || !offsite_item_is_slot(row->destination)) {
            apply_delete(apply, TABLE_OFFSITE_RESTORE, row->id);
            continue;
        }
        row->phase = RESTORE_FETCHING;
        row->node_id = row->percent = 0;
        apply_offsite_restore_save(apply, row);
    }
    record_free_list(&data_operation_type, rows, n);
}

/* A volume whose data was still on its way from a target has held data, although no node says so.
 */
static void await_unfinished_restores(struct apply *apply)
{
    struct data_operation *rows;
    size_t n;
    store_list(apply->store, TABLE_OFFSITE_RESTORE, BY_NONE, 0, &rows, &n);
    for (size_t i = 0; i < n; i++) {
        cleanup_of(volume) struct volume volume = {0};
        if (rows[i].kind != OFFSITE_VOLUME || !rows[i].fresh ||
            !data_operation_is_active(&rows[i]) ||
            store_find(apply->store, TABLE_VOLUME, rows[i].destination, &volume) < 0)
            continue;
        free(volume.home_name);
        volume.home_name = str_copy("the backup target"); /* no node can have this name */
        volume.home_node_id = 0;
        apply_put(apply, TABLE_VOLUME, &volume);
    }
    record_free_list(&data_operation_type, rows, n);
}

/* --- all of it -------------------------------------------------------------------------------- */

static int put_cluster(struct apply *apply, struct cluster *old, const struct refound *refound,
                       struct err *err)
{
    cleanup_of(cluster) struct cluster cluster = {0};
    record_copy(&cluster_type, &refound->cluster, &cluster);
    free(cluster.pool);
    cluster.pool = str_copy(old->pool);
    free(cluster.spread);
    cluster.spread = str_copy(old->spread);
    cluster.no_rebalance = old->no_rebalance;
    cluster.docker_viewer = old->docker_viewer;
    cluster.copies = old->copies;
    cluster.sleep_reservation = old->sleep_reservation;
    cluster.log_history_bytes = old->log_history_bytes;
    cluster.require_post = old->require_post;
    cluster.safe_deploys = old->safe_deploys;
    cluster.no_usage_history = old->no_usage_history;
    cluster.saved_labels = steal(&old->saved_labels);
    cluster.saved_labels_n = old->saved_labels_n;
    old->saved_labels_n = 0;
    cluster.encryption = old->encryption;
    for (size_t i = 0; i < old->isolate_n; i++)
        LIST_ADD(cluster.isolate) = str_copy(old->isolate[i]);
    record_release(&backup_policy_type, &cluster.backup);
    record_copy(&backup_policy_type, &old->backup, &cluster.backup);
    record_release(&ingress_settings_type, &cluster.ingress);
    record_copy(&ingress_settings_type, &old->ingress, &cluster.ingress);
    cluster.id = 1;
    cluster.created_ms = apply->now_ms;
    cluster.created_index = 0;
    int rv = cluster_validate(&cluster, err);
    if (rv == 0) {
        apply_put(apply, TABLE_CLUSTER, &cluster);
        apply_event(apply, "cluster", cluster.uuid,
                    "created from a backup of cluster %.32s at index %lld", old->uuid,
                    (long long)apply->index - 1);
    }
    return rv;
}

/* What a backup file cannot bring back: sealed values, and data. */
static void refound_from_file(struct apply *apply, const struct refound *refound,
                              const struct node *nodes, size_t n, int64_t saved_id,
                              struct refound_result *result)
{
    await_unfinished_restores(apply);
    drop_restores(apply, refound->forget_homes);
    await_slots(apply, refound->forget_homes, saved_id);
    list_logins(apply, result);
    for (size_t i = 0; i < SEALED_KINDS; i++)
        if (!sealed_values[i].is_restored)
            drop_sealed_values(apply, &sealed_values[i]);
    if (!refound->secret_keys)
        empty_secrets(apply, result);
    sites_refound(apply, &refound->site_key);
    unsettle_volumes(apply, nodes, n, refound, result);
    apply_replication_distrust_all(apply, refound->forget_homes);
    host_paths_on_restore(apply, refound->forget_homes);
}

/* A node that is replaced by one of another name passes its labels on, as it does its tasks. */
static void save_labels(struct cluster *old, const struct refound *refound,
                        const struct node *nodes, size_t n)
{
    struct refounding r = {.offsite = refound->offsite, .nodes = nodes, .nodes_n = n};
    if (r.offsite)
        refounding_match_nodes(&r);
    for (size_t i = 0; i < n; i++) {
        const bool renamed = r.renamed_from && str_equal(nodes[i].name, r.renamed_from);
        saved_labels_add(old, renamed ? r.renamed_to : nodes[i].name, &nodes[i]);
    }
}

static int refound_all(struct apply *apply, const struct refound *refound,
                       struct refound_result *result, struct err *err)
{
    cleanup_of(cluster) struct cluster old = {0};
    struct node *nodes;
    size_t n;
    if (store_get(apply->store, TABLE_CLUSTER, 1, &old) < 0)
        return err_set(err, ERR_NOTFOUND, "the backup does not contain a cluster");
    const int64_t saved_id = apply->store->meta.last_id;
    apply_skip_ids(apply);
    store_list(apply->store, TABLE_NODE, BY_NONE, 0, &nodes, &n);
    drop_requests(apply);
    drop_rows(apply, TABLE_OFFSITE_JOB);
    apply_offsite_targets_clear_ledgers(apply);
    drop_rows(apply, TABLE_DISK_REPORT);
    for (size_t i = 0; i < n; i++)
        storage_marks_assume(apply, &nodes[i], level_of(old.level));
    if (refound->forget_homes)
        storage_marks_delete(apply, NULL);
    /* What follows is written for the new cluster, however old the backup is. */
    old.level = refound->cluster.level;
    apply_put(apply, TABLE_CLUSTER, &old);
    int rv = refound->offsite ? refound_offsite(apply, refound, &old, nodes, n, err) : 0;
    drop_tasks(apply, result);
    apply_git_sources_refound(apply);
    result->git_sources = store_count(apply->store, TABLE_GIT_SOURCE);
    drop_tokens(apply, refound->offsite && refound->offsite->keep_tokens, result);
    result->certificates = store_count(apply->store, TABLE_CERTIFICATE);
    if (!refound->offsite)
        refound_from_file(apply, refound, nodes, n, saved_id, result);
    if (rv == 0 && refound->secret_keys)
        rv = contents_reseal(apply, refound->secret_keys, refound->secret_keys_n,
                             refound->cluster.keys.generation, err);
    save_labels(&old, refound, nodes, n);
    drop_nodes(apply, nodes, n);
    if (rv == 0)
        rv = put_cluster(apply, &old, refound, err);
    if (rv == 0)
        rv = node_join(apply, &refound->founder, err);
    record_free_list(&node_type, nodes, n);
    return rv;
}

int store_refound(struct store *store, const struct refound *refound,
                  struct refound_result *ret_result, struct err *err)
{
    struct refound_result result = {0};
    check(!store->applying);
    store->meta.index++;
    if (refound->now_ms > store->meta.time_ms)
        store->meta.time_ms = refound->now_ms;
    struct apply apply = {
        .store = store, .index = store->meta.index, .now_ms = store->meta.time_ms};
    const struct store_meta before = store->meta;
    sql_run(sql(&store->sql, SQL_BEGIN));
    int rv = refound_all(&apply, refound, &result, err);
    store_forget_old(store, &before);
    sql_run(sql(&store->sql, SQL_COMMIT));
    if (rv == 0)
        state_check_assert(store, "a restore of the cluster");
    store_notify(store, ALL_TABLES);
    if (rv == 0)
        *ret_result = result;
    else
        refound_result_release(&result);
    return rv;
}

void refound_result_release(struct refound_result *result)
{
    for (size_t i = 0; result->logins && result->logins[i]; i++)
        free(result->logins[i]);
    free(result->logins);
    *result = (struct refound_result){0};
}
