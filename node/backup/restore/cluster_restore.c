/* SPDX-License-Identifier: Apache-2.0 */
#include "node/backup/restore/cluster_restore.h"

#include "base/base.h"
#include "base/offsite/offsite_ssh.h"
#include "base/reason.h"
#include "node/backup/offsite/offsite_repository.h"
#include "node/backup/restore/cluster_snapshots.h"
#include "node/backup/restore/cluster_survey.h"
#include "node/backup/state/offsite_state.h"
#include "node/backup/state/restore.h"
#include "node/common/daemon.h"
#include "node/security/trust/target_encryption.h"
#include "store/offsite/data_operation.h"
#include "store/offsite/restored_cluster.h"

#define ADDED_TARGET "restored" /* the name of a repository that the state does not know */

struct cluster_restore {
    struct daemon *daemon;
    struct cluster_restore_request request;
    struct offsite_repository *repository;
    struct offsite_state state;
    struct refound_offsite offsite;
    struct change_data_found found; /* on this machine, in a dry run */
    struct err err;
    cluster_restore_cb cb;
    void *arg;
};

/* --- what came of it -------------------------------------------------------------------------- */

static char *name_of(const struct data_operation *row, const struct offsite_image *images,
                     size_t images_n)
{
    for (size_t i = 0; row->kind == OFFSITE_IMAGE && i < images_n; i++)
        if (str_equal(images[i].item, row->destination))
            return str_copy(images[i].reference);
    return str_copy(row->destination);
}

static void describe_items(struct store *store, int64_t created_index,
                           struct cluster_restore_info *info)
{
    struct data_operation *rows;
    struct offsite_image *images;
    size_t n, images_n;
    store_list(store, TABLE_OFFSITE_RESTORE, BY_NONE, 0, &rows, &n);
    offsite_images_list(store, NULL, &images, &images_n);
    for (const struct data_operation *row = rows; n > 0 && row < rows + n; row++) {
        cleanup_of(node) struct node node = {0};
        if (row->kind == OFFSITE_STATE || row->created_index != created_index)
            continue;
        store_get(store, TABLE_NODE, row->node_id, &node);
        LIST_ADD(info->items) = (struct cluster_restore_item){
            .kind = str_copy(offsite_kind_names[row->kind]),
            .name = name_of(row, images, images_n),
            .backup_ms = row->snapshot_ms,
            .method = str_copy(offsite_method_names[row->method]),
            .bytes = row->bytes,
            .phase = str_copy(offsite_restore_phase_names[row->phase]),
            .node = str_copy(node.name),
            .percent = row->percent,
            .waits = data_operation_is_active(row) && data_operation_waits_for_user(store, row),
            .status = data_operation_status(store, row),
            .note = str_copy(row->note),
            .survived = row->survived,
            .kept = str_copy(row->kept),
            .error = str_copy(row->error)};
    }
    record_free_list(&offsite_image_type, images, images_n);
    record_free_list(&data_operation_type, rows, n);
}

static void offer_labels(const struct saved_labels *saved, struct cluster_restore_info *info)
{
    struct buf note = BUF_INIT;
    buf_printf(&note,
               "The labels of %s wait for a node with that name. To give them to another, run "
               "'wherry node label NODE",
               saved->node);
    for (size_t i = 0; i < saved->labels_n; i++)
        buf_printf(&note, " %s=%s", saved->labels[i].key, str_or_empty(saved->labels[i].value));
    buf_puts(&note, "'.");
    LIST_ADD(info->notes) = buf_take(&note);
}

int cluster_restore_describe(struct store *store, struct cluster_restore_info *ret, struct err *err)
{
    cleanup_of(data_operation) struct data_operation row = {0};
    cleanup_of(offsite_target) struct offsite_target target = {0};
    cleanup_of(cluster) struct cluster cluster = {0};
    if (restored_cluster_find(store, &row) < 0)
        return err_set(err, ERR_NOTFOUND,
                       "this cluster is not being restored from a backup target");
    store_find(store, TABLE_OFFSITE_TARGET, row.target, &target);
    store_get(store, TABLE_CLUSTER, 1, &cluster);
    *ret = (struct cluster_restore_info){.cluster = steal(&cluster.uuid),
                                         .from = steal(&row.source),
                                         .url = steal(&target.url),
                                         .backup_ms = row.snapshot_ms,
                                         .held = row.phase == RESTORE_HELD,
                                         .awaited = restored_cluster_awaited(store, &row),
                                         .stacks = store_count(store, TABLE_STACK),
                                         .services = store_count(store, TABLE_SERVICE)};
    for (char *rest = row.note; rest && *rest;)
        LIST_ADD(ret->notes) = str_copy(strsep(&rest, "\n"));
    for (size_t i = 0; i < cluster.saved_labels_n; i++)
        offer_labels(&cluster.saved_labels[i], ret);
    describe_items(store, row.created_index, ret);
    return 0;
}

static void note_found(const struct cluster_restore *r, struct cluster_restore_info *info)
{
    cleanup_buf struct buf line = BUF_INIT;
    cleanup_of(names_note) struct names_note note = {
        .before = str_copy("This machine still has data"),
        .after = str_copy(r->offsite.goes_back
                              ? "With --at, the backups are used instead. Volumes that they "
                                "replace are kept as VOLUME.replaced-N."
                              : "Such data is used on every node, unless its backup is newer.")};
    for (size_t i = 0; i < r->found.found_n; i++)
        LIST_ADD(note.names) = str_copy(r->found.found[i].name);
    names_note_print(&note, &line);
    if (line.len > 0)
        LIST_ADD(info->notes) = str_printf("%.*s", (int)line.len - 1, line.data);
}

static void finish(struct cluster_restore *r)
{
    cleanup_of(cluster_restore_info) struct cluster_restore_info info = {0};
    if (r->err.code == 0)
        cluster_restore_describe(r->state.store, &info, &r->err);
    if (r->request.dry_run)
        free(steal(&info.cluster));
    note_found(r, &info);
    r->cb(r->arg, &r->err, &info);
    for (size_t i = 0; i < r->offsite.backups_n; i++) {
        free(r->offsite.backups[i].path);
        free(r->offsite.backups[i].version);
        record_release(&data_operation_type, &r->offsite.backups[i].snapshot);
    }
    free(r->offsite.backups);
    record_release(&change_data_found_type, &r->found);
    record_release(&offsite_target_type, &r->offsite.target);
    offsite_state_release(&r->state);
    offsite_access_wipe(&r->request.access);
    record_release(&cluster_restore_request_type, &r->request);
    free(r);
}

/* --- reading the repository: on a thread ------------------------------------------------------ */

static void find_target(void *arg, const void *row)
{
    struct offsite_target *found = arg;
    const struct offsite_target *target = row;
    if (found->id != 0 || !str_equal(target->repository_id, found->repository_id))
        return;
    record_release(&offsite_target_type, found);
    record_copy(&offsite_target_type, target, found);
}

static void prepare_target(struct cluster_restore *r, const char *repository_id)
{
    struct offsite_target *target = &r->offsite.target;
    target->repository_id = str_copy(repository_id);
    store_each(r->state.store, TABLE_OFFSITE_TARGET, find_target, target);
    if (target->id == 0) {
        target->name = str_printf(ADDED_TARGET "-%.8s", repository_id);
        target->settings.keep = OFFSITE_RETENTION;
    }
    free(target->url);
    target->url = str_copy(r->request.access.url);
    target_encryption_seal(&r->state.key, target->name, &r->request.access, &target->access);
}

static void explain_unreadable(const struct cluster_snapshots *choice,
                               const struct restic_snapshot *state, struct err *err)
{
    const struct restic_snapshot *before = cluster_snapshots_state_before(choice, state);
    const struct err cause = *err;
    char when[32], earlier[32];
    cluster_snapshots_time(state->time_ms, when);
    if (cause.code != ERR_CORRUPT && cause.reason != REASON_BACKUP_DAMAGED)
        err_wrap(err, "read the backup from %s", when);
    else if (before)
        err_set_reason(err, ERR_CORRUPT, REASON_BACKUP_DAMAGED, NULL,
                       "the backup of the cluster's state from %s is damaged; to restore the state "
                       "from %s together with the newest backups of the volumes, add --at %.8s",
                       when, cluster_snapshots_time(before->time_ms, earlier), before->id);
    else
        err_set_reason(
            err, ERR_CORRUPT, REASON_BACKUP_DAMAGED, NULL,
            "the backup of the cluster's state from %s is damaged, and there is no older one "
            "(%.120s)",
            when, cause.msg);
}

static void work_read(void *arg)
{
    struct cluster_restore *r = arg;
    const struct restic *restic = &r->repository->restic;
    struct restic_snapshot *snapshots;
    struct cluster_snapshots choice = {
        .cluster = r->request.cluster, .state = r->request.snapshot, .at_ms = r->request.at_ms};
    char id[RESTIC_ID_SIZE];
    if (restic_open(restic, id, NULL, &r->err) < 0 ||
        restic_snapshots(restic, NULL, &snapshots, &choice.snapshots_n, &r->err) < 0)
        return;
    choice.snapshots = snapshots;
    const struct restic_snapshot *state = cluster_snapshots_state(&choice, &r->err);
    if (state && offsite_state_fetch(restic, state, &r->state, &r->err) < 0) {
        explain_unreadable(&choice, state, &r->err);
    } else if (state) {
        prepare_target(r, id);
        cluster_snapshots_backups(&choice, state, &r->offsite);
        if (r->request.dry_run)
            cluster_survey_run(r->daemon->runtime, r->state.store, &r->found, &r->err);
    }
    record_free_list(&restic_snapshot_type, snapshots, choice.snapshots_n);
}

static void work_scan(void *arg)
{
    struct cluster_restore *r = arg;
    struct offsite_access *access = &r->request.access;
    if (restic_check_installed(access->url, &r->err) < 0 || !str_starts(access->url, "sftp:") ||
        *str_or_empty(access->ssh_known_hosts))
        return;
    free(steal(&access->ssh_known_hosts));
    offsite_ssh_scan(access->url, &access->ssh_known_hosts, &r->err);
}

/* --- the steps: on the loop ------------------------------------------------------------------- */

static void on_restored(void *arg, const struct err *err, const struct backup_header *header,
                        const struct refound_result *result)
{
    struct cluster_restore *r = arg;
    (void)header;
    (void)result;
    r->err = *err;
    finish(r);
}

static bool goes_on(struct cluster_restore *r)
{
    if (r->err.code == 0 && r->daemon->stopping)
        err_set(&r->err, ERR_CANCELED, "the daemon is shutting down");
    if (r->err.code == 0)
        return true;
    finish(r);
    return false;
}

static void on_read(void *arg)
{
    struct cluster_restore *r = arg;
    offsite_repository_free(steal(&r->repository));
    if (!goes_on(r))
        return;
    r->offsite.nodes = r->request.alone ? &r->daemon->name : r->request.nodes;
    r->offsite.nodes_n = r->request.alone ? 1 : r->request.nodes_n;
    r->offsite.goes_back = r->request.at_ms != 0;
    r->offsite.keep_tokens = r->request.keep_tokens;
    restore_begin_offsite(r->daemon, &r->state, &r->offsite, r->request.dry_run, on_restored, r);
}

static void on_scanned(void *arg)
{
    struct cluster_restore *r = arg;
    if (r->err.code == 0 && offsite_access_check(&r->request.access, &r->err) == 0)
        offsite_repository_new(r->daemon, &r->request.access, &r->repository, &r->err);
    if (r->repository)
        offsite_jobs_run(r->daemon, work_read, on_read, r);
    else
        finish(r);
}

void cluster_restore_begin(struct daemon *d, const struct cluster_restore_request *request,
                           cluster_restore_cb cb, void *arg)
{
    struct cluster_restore *r = mem_alloc(1, sizeof(*r));
    cleanup_of(offsite_url) struct offsite_url url = {0};
    *r = (struct cluster_restore){.daemon = d, .cb = cb, .arg = arg};
    record_copy(&cluster_restore_request_type, request, &r->request);
    if (offsite_url_parse(str_or_empty(request->access.url), &url, &r->err) == 0)
        restore_check_free(d, &r->err);
    if (goes_on(r))
        offsite_jobs_run(d, work_scan, on_scanned, r);
}
