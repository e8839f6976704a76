/* SPDX-License-Identifier: Apache-2.0 */
#include "node/backup/restore/cluster_survey.h"

#include "base/base.h"
#include "base/log.h"
#include "node/backup/restore/restore_work.h"
#include "node/backup/state/offsite_file.h"
#include "node/cluster/member/controller_propose.h"
#include "node/common/daemon.h"
#include "runtime/drbd/drbd_copy.h"
#include "runtime/volume/old_data.h"
#include "runtime/volume/storage_identity.h"
#include "runtime/volume/volume.h"
#include "store/level.h"
#include "store/offsite/restored_cluster.h"
#include "store/storage/storage.h"

#include <sys/param.h>

enum {
    CHANGE_ITEMS_MAX = 500,
};

struct survey {
    struct controller *controller;
    struct runtime *rt;
    struct volume *volumes; /* as they are, and as they were */
    size_t volumes_n;
    struct change_file_written *files;
    size_t files_n;
    struct change_data_found report;
    bool only_directories; /* the restore goes back to a chosen time */
    size_t sent;
    struct err err;
};

/* --- what to look for ------------------------------------------------------------------------- */

static void list_files(void *arg, const void *row)
{
    struct survey *s = arg;
    const struct service *service = row;
    for (size_t i = 0; i < service->spec.mounts_n; i++) {
        const struct mount_spec *mount = &service->spec.mounts[i];
        if (written_file_may_have_home(&service->spec, mount))
            LIST_ADD(s->files) = (struct change_file_written){.stack = str_copy(service->stack),
                                                              .source = str_copy(mount->source),
                                                              .digest = str_copy(mount->digest)};
    }
}

static void list_volume(void *arg, const void *row)
{
    struct survey *s = arg;
    record_copy(&volume_type, row, &LIST_ADD(s->volumes));
}

static struct survey *survey_new(struct runtime *rt, struct store *store)
{
    struct survey *s = mem_alloc(1, sizeof(*s));
    s->rt = rt;
    store_each(store, TABLE_VOLUME, list_volume, s);
    store_each(store, TABLE_SERVICE, list_files, s);
    return s;
}

static void survey_free(struct survey *s)
{
    record_free_list(&volume_type, s->volumes, s->volumes_n);
    record_free_list(&change_file_written_type, s->files, s->files_n);
    record_release(&change_data_found_type, &s->report);
    free(s);
}

/* --- the search: on a thread ------------------------------------------------------------------ */

static void search_directory(struct survey *s, enum found_kind kind, const char *name,
                             const struct storage_use *use)
{
    cleanup_free char *path = storage_identity_path(s->rt, use->key);
    cleanup_of(identity_record) struct identity_record record = {0};
    struct err ignored;
    identity_record_load(s->rt, use->key, &record);
    if (storage_identity_check(s->rt, use, &ignored) == 0 &&
        !restore_work_is_partial(s->rt, name) && directory_has_data(path, -1))
        LIST_ADD(s->report.found) =
            (struct found_data){.kind = kind,
                                .name = str_copy(name),
                                .changed_ms = storage_identity_current_ms(s->rt, use->key),
                                .confirmed_ms = record.confirmed_ms};
}

static bool is_of_interest(const struct survey *s, const char *name)
{
    for (size_t i = 0; i < s->volumes_n; i++)
        if (str_equal(s->volumes[i].name, name))
            return !volume_is_anywhere(&s->volumes[i]);
    return strchr(name, '_') && old_data_stem(name) == 0;
}

static void search_volumes(struct survey *s)
{
    struct volume_state *volumes;
    size_t n;
    if (volume_list(s->rt, NULL, true, &volumes, &n, &s->err) < 0)
        return;
    for (size_t i = 0; i < n; i++) {
        const struct storage_use use = {.key = volumes[i].name};
        if (!is_of_interest(s, use.key))
            continue;
        search_directory(s, FOUND_VOLUME, use.key, &use);
        storage_identity_set_moved(s->rt, &use, NULL); /* the cluster will choose the newest copy */
    }
    volume_list_free(volumes, n);
}

/* It must be the directory that a task ran on. A fresh checkout at that path has new files too. */
static void search_host_directory(struct survey *s, const struct volume *volume)
{
    cleanup_of(identity_record) struct identity_record record = {0};
    cleanup_free char *key = storage_key_of_volume(volume);
    const struct storage_use use = {.key = key};
    struct directory_probe probe;
    struct err ignored;
    if (key && *key == '/' && identity_record_load(s->rt, key, &record) &&
        storage_identity_check(s->rt, &use, &ignored) == 0 &&
        directory_probe(key, &probe, &ignored) == 0 &&
        record_equal(&directory_id_type, &record.id, &probe.id))
        search_directory(s, FOUND_DIRECTORY, volume->name, &use);
}

static void search_copies(struct survey *s)
{
    cleanup_free struct drbd_copy *copies = NULL;
    size_t n;
    drbd_copy_list(s->rt, &copies, &n);
    for (size_t i = 0; i < n; i++)
        if (drbd_copy_is_usable(s->rt, &copies[i]) &&
            !restore_work_is_partial(s->rt, copies[i].volume))
            LIST_ADD(s->report.found) =
                (struct found_data){.kind = FOUND_COPY,
                                    .name = str_copy(copies[i].volume),
                                    .changed_ms = drbd_copy_inspect(s->rt, &copies[i]).written_ms +
                                                  999}; /* in seconds */
}

static void search_file(struct survey *s, const struct change_file_written *file)
{
    cleanup_free char *path = NULL;
    struct err ignored;
    if (offsite_file_locate(s->rt, file, &path, &ignored) == 0)
        LIST_ADD(s->report.found) =
            (struct found_data){.kind = FOUND_FILE,
                                .name = written_file_name(file->stack, file->source),
                                .digest = str_copy(file->digest),
                                .changed_ms = directory_modified_ms(path)};
}

static void work_search(void *arg)
{
    struct survey *s = arg;
    if (!s->only_directories) {
        search_volumes(s);
        search_copies(s);
    }
    for (size_t i = 0; i < s->volumes_n; i++)
        search_host_directory(s, &s->volumes[i]);
    for (size_t i = 0; i < s->files_n && !s->only_directories; i++)
        search_file(s, &s->files[i]);
}

int cluster_survey_run(struct runtime *rt, struct store *store, struct change_data_found *found,
                       struct err *err)
{
    struct survey *s = survey_new(rt, store);
    work_search(s);
    record_copy(&change_data_found_type, &s->report, found);
    *err = s->err;
    survey_free(s);
    return err->code;
}

/* --- the report: on the loop ------------------------------------------------------------------ */

static void send_part(void *arg);

static void on_sent(void *arg, const struct change_result *result)
{
    struct survey *s = arg;
    s->err = result->err;
    if (s->sent < s->report.found_n)
        send_part(s);
    else
        survey_free(s);
}

static void send_part(void *arg)
{
    struct survey *s = arg;
    if (s->err.code != 0)
        log_warn("restore", "cannot report this node's data: %s", s->err.msg);
    if (s->err.code != 0 || controller_is_stopped(s->controller)) {
        survey_free(s);
        return;
    }
    record_lower(&change_data_found_type, &s->report,
                 store_level(controller_daemon(s->controller)->store));
    const size_t n = MIN(s->report.found_n - s->sent, CHANGE_ITEMS_MAX);
    const struct change_data_found part = {.node_id = controller_daemon(s->controller)->id,
                                           .found = n > 0 ? s->report.found + s->sent : NULL,
                                           .found_n = n,
                                           .is_last = s->sent + n == s->report.found_n};
    s->sent += n;
    controller_propose(s->controller, CHANGE_DATA_FOUND, &part, on_sent, s);
}

bool cluster_survey_step(struct controller *c)
{
    struct daemon *d = controller_daemon(c);
    cleanup_of(data_operation) struct data_operation state = {0};
    if (restored_cluster_find(d->store, &state) < 0 ||
        !restored_cluster_awaits(&state, &(struct node){.id = d->id}))
        return false;
    if (controller_is_busy(c))
        return true;
    struct survey *s = survey_new(d->runtime, d->store);
    s->controller = c;
    s->only_directories = !state.survey.wanted;
    for (size_t i = 0; i < state.survey.volumes_n; i++)
        if (*str_or_empty(state.survey.volumes[i].folder))
            list_volume(s, &state.survey.volumes[i]);
    controller_job(c, POOL_OFFSITE, work_search, send_part, s);
    return true;
}
