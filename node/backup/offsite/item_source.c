/* SPDX-License-Identifier: Apache-2.0 */
#include "node/backup/offsite/item_source.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/reason.h"
#include "node/backup/state/offsite_file.h"
#include "node/common/daemon.h"
#include "node/common/storage_use.h"
#include "runtime/container/mounts/mount_probe.h"
#include "runtime/volume/volume.h"
#include "store/offsite/offsite_path.h"
#include "store/replication/replication.h"
#include "store/storage/storage.h"
#include "store/storage/storage_mark.h"

int item_source_read(struct daemon *d, const struct offsite_item *item,
                     const struct offsite_run *good, struct item_source *ret, struct err *err)
{
    *ret = (struct item_source){.item = item};
    cleanup_free char *loss = offsite_item_loss(item);
    if (loss)
        return err_set_reason(err, ERR_UNAVAILABLE, REASON_STORAGE_MISSING, item->item, "%s", loss);
    if (!*str_or_empty(item->storage))
        return err_set(err, ERR_NOTFOUND, "the data to back up no longer exists");
    if (item->kind == OFFSITE_FILE)
        return offsite_file_find(d->store, item->item, &ret->file) < 0
                   ? err_set(err, ERR_NOTFOUND,
                             "cannot back up the file, because no service mounts it any more")
                   : 0;
    for (size_t i = 0; i < item->writers_n; i++) {
        cleanup_of(service) struct service writer = {0};
        if (store_find(d->store, TABLE_SERVICE, item->writers[i], &writer) == 0)
            offsite_database_find_split_files(&writer, item->storage, &ret->split);
    }
    const bool is_path = offsite_path_is_item(item->storage);
    if (!is_path && store_find(d->store, TABLE_VOLUME, item->storage, &ret->volume) < 0)
        return 0;
    if (is_path && host_paths_overlap(item->storage, d->data_dir))
        return err_set(err, ERR_UNSUPPORTED,
                       "cannot back up a path that overlaps Wherry's own directory: mount it "
                       "read-only, or set 'backup: "
                       "false' on its service");
    char *key = is_path ? str_copy(item->storage) : storage_key_of_volume(&ret->volume);
    ret->use = storage_use_of(d, key);
    ret->was_saved = good->files > 0 && good->index > ret->volume.created_index;
    return 0;
}

static int mount_disk(struct runtime *rt, struct item_source *s, struct err *err)
{
    const struct volume *v = &s->volume;
    const struct volume_mount mount = {.type = pair_get(v->options, v->options_n, "type"),
                                       .device = pair_get(v->options, v->options_n, "device"),
                                       .options = pair_get(v->options, v->options_n, "o")};
    if (volume_ensure(rt, v->name, &s->path, err) < 0 ||
        volume_unmount_outdated(rt, v->name, &mount, err) < 0)
        return err->code;
    return volume_mount(s->path, &mount, err);
}

static bool is_disk(const struct item_source *s)
{
    return !s->use.key && *str_or_empty(pair_get(s->volume.options, s->volume.options_n, "type"));
}

static int locate(struct runtime *rt, struct item_source *s, struct err *err)
{
    const char *key = s->use.key;
    if (s->item->kind == OFFSITE_FILE)
        return offsite_file_locate(rt, &s->file, &s->path, err);
    if (is_disk(s))
        return mount_disk(rt, s, err);
    if (!key && *str_or_empty(s->volume.folder))
        return err_set(err, ERR_UNSUPPORTED,
                       "cannot back up the volume, because its data is in %s, which is not an "
                       "ordinary data directory",
                       s->volume.folder);
    s->path = storage_identity_path(rt, key ? key : s->item->storage);
    if (key && storage_identity_check(rt, &s->use, err) < 0)
        return err->code;
    if (!replication_uses_directory(&s->volume))
        return volume_is_mounted(s->path)
                   ? 0
                   : err_set_reason(err, ERR_UNAVAILABLE, REASON_VOLUME_UNAVAILABLE, s->item->item,
                                    "cannot back up the volume, because it is not mounted");
    return key && *key == '/' ? 0 : volume_check_whole(rt, s->item->storage, err);
}

/* Then it passed the identity check only because it is the same directory: a program emptied it. */
static bool has_held_data(const struct runtime *rt, const struct item_source *s)
{
    cleanup_of(identity_record) struct identity_record record = {0};
    return s->use.key && identity_record_load(rt, s->use.key, &record) &&
           storage_identity_has_held(rt, &record);
}

int item_source_open(struct runtime *rt, struct item_source *s, struct err *err)
{
    struct directory_probe found;
    free(steal(&s->path));
    s->is_new = s->item->node_id == 0;
    if (s->is_new)
        return 0;
    if (locate(rt, s, err) < 0 || mount_probe(s->path, err) < 0 ||
        directory_probe(s->path, &found, err) < 0)
        return err->code;
    s->id = found.id;
    s->is_file = offsite_path_is_item(s->item->storage) && found.kind == PROBED_FILE;
    if (s->is_file)
        return 0;
    if (found.kind != PROBED_DIRECTORY && found.kind != PROBED_MISSING)
        return err_set(err, ERR_UNSUPPORTED, "cannot back up %s, because it is not a directory",
                       s->path);
    const char *entry = str_or_empty(s->item->entry);
    cleanup_free char *content = str_printf("%s%s%s", s->path, *entry ? "/" : "", entry);
    bool missing = found.kind == PROBED_MISSING || (*entry && !file_exists(content));
    /* The others exist only with their data, or are mounted from where it is. */
    bool may_be_new = s->use.key || is_disk(s);
    if (missing && (!may_be_new || s->was_saved))
        return err_set_reason(err, ERR_UNAVAILABLE, REASON_STORAGE_MISSING, s->item->item,
                              "%s is missing: mount its disk, or restore it", content);
    s->is_new =
        missing || (may_be_new && !directory_has_data(s->path, -1) && !has_held_data(rt, s));
    if (s->is_new && s->was_saved && is_disk(s))
        return err_set_reason(err, ERR_UNAVAILABLE, REASON_STORAGE_MISSING, s->item->item,
                              "the volume was not backed up, because its disk is empty now "
                              "although an earlier backup has files from it");
    return 0;
}

int item_source_verify(const struct item_source *s, struct err *err)
{
    struct directory_probe found;
    if (mount_probe(s->path, err) < 0 || directory_probe(s->path, &found, err) < 0)
        return err->code;
    if (s->is_file && found.kind == PROBED_FILE)
        return 0;
    if (found.kind == PROBED_DIRECTORY && record_equal(&directory_id_type, &found.id, &s->id))
        return 0;
    return err_set_reason(err, ERR_CONFLICT, REASON_BACKUP_INTERRUPTED, s->item->item,
                          "%s was removed or replaced during the backup", s->path);
}

int item_source_check_row(struct daemon *d, const struct item_source *s, struct err *err)
{
    cleanup_of(volume) struct volume now = {0};
    const struct volume *then = &s->volume;
    if (then->id == 0 || (store_get(d->store, TABLE_VOLUME, then->id, &now) == 0 &&
                          now.home_node_id == then->home_node_id &&
                          replication_uses_directory(&now) == replication_uses_directory(then)))
        return 0;
    return err_set_reason(err, ERR_CONFLICT, REASON_BACKUP_INTERRUPTED, then->name,
                          "the volume was removed, moved or converted during the backup");
}

void item_source_release(struct item_source *source)
{
    record_release(&volume_type, &source->volume);
    record_release(&change_file_written_type, &source->file);
    record_release(&split_files_type, &source->split);
    free(source->use.key);
    free(source->path);
}
