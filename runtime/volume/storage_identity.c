/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/volume/storage_identity.h"

#include "base/base.h"
#include "base/log.h"
#include "base/reason.h"
#include "base/text/str_shorten.h"
#include "base/time/clock.h"
#include "runtime/common/internal.h"
#include "runtime/container/mounts/mount_probe.h"
#include "runtime/volume/volume.h"
#include "runtime/volume/volumes_disk.h"

#include <pthread.h>
#include <stdatomic.h>

enum {
    SETTLE_MS = 3000,
    MESSAGE_BYTES = sizeof(((struct err *)0)->msg),
};

/* Held from reading a record to writing it, and never during a call on a user's path. */
static pthread_mutex_t records_lock = PTHREAD_MUTEX_INITIALIZER;
static atomic_uint removals; /* calls of storage_identity_forget(), counted under the lock */

char *storage_identity_path(const struct runtime *rt, const char *key)
{
    return *key == '/' ? str_copy(key) : volume_folder(rt, key);
}

static int probe(const char *path, struct directory_probe *ret, struct err *err)
{
    int rv = mount_probe(path, err);
    return rv < 0 ? rv : directory_probe(path, ret, err);
}

bool storage_identity_has_held(const struct runtime *rt, const struct identity_record *record)
{
    return record->held &&
           (!*str_or_empty(record->boot_id) || str_equal(record->boot_id, rt->boot_id));
}

static bool is_same(const struct identity_record *record, const struct directory_probe *found)
{
    return record_equal(&directory_id_type, &record->id, &found->id);
}

/* --- checking --------------------------------------------------------------------------------- */

/* What lies under a mount point cannot have changed since the disk covered it. A copy that was made
 * to take the data off that disk is newer. */
static bool was_covered(const struct identity_record *record, const struct directory_probe *found)
{
    return found->mount_depth < record->mount_depth && found->changed_ms < record->since_ms;
}

/* What is wrong with @found, as in "PATH is missing"; NULL if nothing is. */
static const char *find_problem(const struct runtime *rt, const struct storage_use *use,
                                const char *path, const struct directory_probe *found)
{
    cleanup_of(identity_record) struct identity_record record = {0};
    bool known = identity_record_load(rt, use->key, &record);
    bool assumed =
        use->marked || (use->existed && !use->temporary && found->kind == PROBED_MISSING);
    if (record.restoring)
        return "is only partly restored";
    if (known ? !storage_identity_has_held(rt, &record) : !assumed)
        return NULL;
    if (found->kind == PROBED_MISSING)
        return "is missing";
    if (found->kind != PROBED_DIRECTORY || is_same(&record, found))
        return NULL;
    if (!directory_has_data(path, -1))
        return "is now a different, empty directory";
    if (was_covered(&record, found))
        return "is not on its disk";
    if (use->settle && directory_is_changing(path, SETTLE_MS))
        return "is still being copied";
    return NULL;
}

/* The way out matters most, so long names give way to it. */
static int refuse(const char *key, const char *path, const char *problem, struct err *err)
{
    const char *remedy = *key == '/' ? "mount its disk, put the data back"
                                     : "mount its disk, run 'wherry volume restore'";
    cleanup_free char *text =
        str_printf("%s has held data but %s: %s, or run 'wherry volume abandon %s'", path, problem,
                   remedy, key);
    if (strlen(text) >= MESSAGE_BYTES) {
        char shown[MESSAGE_BYTES];
        size_t rest = strlen(text) - strlen(path) - strlen(key) + strlen("VOLUME");
        str_shorten(shown, MESSAGE_BYTES - rest, path);
        free(text);
        text = str_printf("%s has held data but %s: %s, or run 'wherry volume abandon %s'", shown,
                          problem, remedy, *key == '/' ? "PATH" : "VOLUME");
    }
    return err_set_reason(err, ERR_UNAVAILABLE, REASON_STORAGE_MISSING, key, "%s", text);
}

/* The cluster that moved it knows whether that move failed. Any other was restored from a backup.
 */
static int check_not_moved(const struct runtime *rt, const struct storage_use *use, struct err *err)
{
    cleanup_of(identity_record) struct identity_record record = {0};
    if (!*use->cluster || !identity_record_load(rt, use->key, &record) ||
        !*str_or_empty(record.moved_to) || str_equal(record.moved_by, use->cluster))
        return 0;
    return err_set_reason(
        err, ERR_CONFLICT, REASON_STORAGE_MISSING, use->key,
        "the data moved to node %.20s after the restored backup was made: use 'wherry volume old "
        "ls' and 'wherry volume old restore', or keep the old copy with 'wherry volume abandon %s'",
        record.moved_to, strlen(use->key) <= 48 ? use->key : "VOLUME");
}

int storage_identity_check(const struct runtime *rt, const struct storage_use *use, struct err *err)
{
    cleanup_free char *path = storage_identity_path(rt, use->key);
    struct directory_probe found;
    int rv = probe(path, &found, err);
    if (rv < 0)
        return rv;
    const char *problem = find_problem(rt, use, path, &found);
    if (problem)
        return refuse(use->key, path, problem, err);
    if (check_not_moved(rt, use, err) < 0)
        return err->code;
    const bool is_on_disk = *use->key != '/' || volumes_disk_is_at(rt, use->key);
    return is_on_disk ? volumes_disk_check(rt, err) : 0;
}

int storage_identity_check_disk(const struct runtime *rt, const char *key, struct err *err)
{
    cleanup_of(identity_record) struct identity_record record = {0};
    cleanup_free char *path = str_copy(key);
    struct directory_probe found;
    if (*key != '/' || !identity_record_load(rt, key, &record) || record.mount_depth == 0)
        return 0;
    if (probe(path, &found, err) < 0)
        return err->code;
    if (!find_problem(rt, &(struct storage_use){.key = path}, path, &found))
        return 0;
    for (char *slash; found.kind == PROBED_MISSING && (slash = strrchr(path, '/'));) {
        *slash = '\0';
        if (probe(*path ? path : "/", &found, err) < 0)
            return err->code;
    }
    if (found.mount_depth >= record.mount_depth)
        return 0;
    return err_set_reason(err, ERR_UNAVAILABLE, REASON_STORAGE_MISSING, key,
                          "the disk of %.110s is not mounted: mount it or a new one there, or run "
                          "'wherry volume abandon PATH' first to use the disk below",
                          key);
}

bool storage_identity_is_lost(const struct runtime *rt, const struct storage_use *use)
{
    struct err err = {0};
    return storage_identity_check(rt, use, &err) < 0 && err.reason == REASON_STORAGE_MISSING;
}

/* --- recording -------------------------------------------------------------------------------- */

enum occasion {
    ON_SURVEY,
    ON_START,
    ON_ACCEPT,
};

static int put_record(const struct runtime *rt, const struct storage_use *use,
                      const struct directory_probe *found, bool has_data, enum occasion occasion,
                      struct err *err)
{
    cleanup_of(identity_record) struct identity_record old = {0};
    identity_record_load(rt, use->key, &old);
    bool same = is_same(&old, found);
    /* A container starts on it, so it stands for the data even if that has just gone again. */
    bool inherits = occasion == ON_START && storage_identity_has_held(rt, &old);
    if (occasion != ON_ACCEPT && (old.restoring || (inherits && !same && !has_data)))
        return 0;
    if (occasion == ON_SURVEY &&
        (storage_identity_has_held(rt, &old) || *str_or_empty(old.moved_to)))
        return 0;
    cleanup_of(identity_record) struct identity_record record = {
        .key = str_copy(use->key),
        .held = has_data || inherits,
        .is_file = found->kind == PROBED_FILE,
        .id = found->id,
        .mount_depth = found->mount_depth,
        .since_ms = same && old.since_ms ? old.since_ms : clock_wall_ms(),
        .boot_id = found->in_memory || use->temporary ? str_copy(rt->boot_id) : NULL};
    /* A copy that takes the place of the directory has that one's history. */
    const bool is_new = occasion == ON_ACCEPT || !(same || storage_identity_has_held(rt, &old));
    record.confirmed_ms = is_new ? clock_wall_ms() : old.confirmed_ms;
    if (same && occasion != ON_ACCEPT) {
        record.backup_ms = old.backup_ms;
        record.backup_modified_ms = old.backup_modified_ms;
    }
    if (record_equal(&identity_record_type, &old, &record))
        return 0;
    return occasion == ON_ACCEPT ? identity_record_save(rt, &record, err)
                                 : identity_record_save_or_keep(rt, &record, err);
}

static int observe(const struct runtime *rt, const struct storage_use *use, enum occasion occasion,
                   int inotify_fd, struct err *err)
{
    cleanup_free char *path = storage_identity_path(rt, use->key);
    for (;;) {
        const unsigned removals_before = removals;
        struct directory_probe found;
        int rv = probe(path, &found, err);
        if (rv < 0)
            return rv;
        if (occasion == ON_SURVEY &&
            (found.kind == PROBED_MISSING || find_problem(rt, use, path, &found)))
            return 0;
        bool has_data = found.kind == PROBED_DIRECTORY
                            ? directory_has_data(path, inotify_fd)
                            : found.kind == PROBED_FILE && found.size_bytes > 0;
        pthread_mutex_lock(&records_lock);
        /* The storage may have been removed meanwhile, and must not get its record back. */
        const bool is_outdated = occasion == ON_SURVEY && removals != removals_before;
        if (!is_outdated)
            rv = put_record(rt, use, &found, has_data, occasion, err);
        pthread_mutex_unlock(&records_lock);
        if (!is_outdated)
            return rv;
    }
}

void storage_identity_note(const struct runtime *rt, const struct storage_use *use)
{
    struct err err;
    if (observe(rt, use, ON_START, -1, &err) < 0)
        log_warn("volume", "cannot record the identity of %s: %s", use->key, err.msg);
}

void storage_identity_survey(const struct runtime *rt, const struct storage_use *use,
                             int inotify_fd)
{
    cleanup_of(identity_record) struct identity_record record = {0};
    struct err err;
    if (identity_record_load(rt, use->key, &record) && storage_identity_has_held(rt, &record))
        return;
    if (observe(rt, use, ON_SURVEY, inotify_fd, &err) < 0)
        log_debug("volume", "cannot record the identity of %s: %s", use->key, err.msg);
}

void storage_identity_expect(const struct runtime *rt, const char *key)
{
    cleanup_of(identity_record) struct identity_record old = {0};
    cleanup_of(identity_record) struct identity_record record = {
        .key = str_copy(key), .held = true, .since_ms = clock_wall_ms()};
    struct err err;
    pthread_mutex_lock(&records_lock);
    if (!identity_record_load(rt, key, &old) && identity_record_save_or_keep(rt, &record, &err) < 0)
        log_warn("volume", "cannot record the identity of %s: %s", key, err.msg);
    pthread_mutex_unlock(&records_lock);
}

void storage_identity_set_moved(const struct runtime *rt, const struct storage_use *use,
                                const char *node)
{
    cleanup_of(identity_record) struct identity_record record = {0};
    struct err err;
    if (node)
        storage_identity_survey(rt, use, -1);
    pthread_mutex_lock(&records_lock);
    if (identity_record_load(rt, use->key, &record) && (node || *str_or_empty(record.moved_to))) {
        free(record.moved_to);
        free(record.moved_by);
        record.moved_to = node ? str_copy(node) : NULL;
        record.moved_by = node ? str_copy(use->cluster) : NULL;
        if (identity_record_save_or_keep(rt, &record, &err) < 0)
            log_warn("volume", "cannot record the move of %s: %s", use->key, err.msg);
    }
    pthread_mutex_unlock(&records_lock);
}

void storage_identity_note_backup(const struct runtime *rt, const char *key, int64_t backup_ms)
{
    cleanup_of(identity_record) struct identity_record record = {0};
    cleanup_free char *path = storage_identity_path(rt, key);
    const int64_t modified_ms = directory_modified_ms(path);
    struct err err;
    pthread_mutex_lock(&records_lock);
    if (modified_ms > 0 && identity_record_load(rt, key, &record)) {
        record.backup_ms = backup_ms;
        record.backup_modified_ms = modified_ms;
        if (identity_record_save_or_keep(rt, &record, &err) < 0)
            log_warn("volume", "cannot record the backup of %s: %s", key, err.msg);
    }
    pthread_mutex_unlock(&records_lock);
}

void storage_identity_confirm(const struct runtime *rt, const char *key, int64_t backup_ms)
{
    cleanup_of(identity_record) struct identity_record record = {0};
    struct err err;
    pthread_mutex_lock(&records_lock);
    if (identity_record_load(rt, key, &record) && record.confirmed_ms < backup_ms) {
        record.confirmed_ms = backup_ms;
        if (identity_record_save_or_keep(rt, &record, &err) < 0)
            log_warn("volume", "cannot record the backup of %s: %s", key, err.msg);
    }
    pthread_mutex_unlock(&records_lock);
}

int64_t storage_identity_current_ms(const struct runtime *rt, const char *key)
{
    cleanup_of(identity_record) struct identity_record record = {0};
    cleanup_free char *path = storage_identity_path(rt, key);
    const int64_t modified_ms = directory_modified_ms(path);
    identity_record_load(rt, key, &record);
    return modified_ms >= record.backup_modified_ms && modified_ms < record.backup_ms
               ? record.backup_ms
               : modified_ms;
}

int storage_identity_accept(const struct runtime *rt, const char *key, struct err *err)
{
    cleanup_free char *copy = str_copy(key);
    if (volumes_disk_is_at(rt, key))
        return volumes_disk_accept(rt, err);
    return observe(rt, &(struct storage_use){.key = copy}, ON_ACCEPT, -1, err);
}

int storage_identity_set_restoring(const struct runtime *rt, const char *key, bool restoring,
                                   struct err *err)
{
    cleanup_of(identity_record) struct identity_record record = {0};
    pthread_mutex_lock(&records_lock);
    bool known = identity_record_load(rt, key, &record);
    int rv = 0;
    if (!known)
        record.key = str_copy(key);
    record.restoring = restoring;
    /* A record that said nothing else must not outweigh the cluster's mark. */
    if (!restoring && record.since_ms == 0)
        identity_record_delete(rt, key);
    else
        rv = identity_record_save(rt, &record, err);
    pthread_mutex_unlock(&records_lock);
    return rv;
}

int storage_identity_forget(const struct runtime *rt, const char *key, bool marked, struct err *err)
{
    cleanup_of(identity_record) struct identity_record old = {0};
    cleanup_of(identity_record) struct identity_record record = {.key = str_copy(key),
                                                                 .removed = true};
    pthread_mutex_lock(&records_lock);
    removals++;
    bool known = identity_record_load(rt, key, &old);
    int rv = (known || marked) && !old.removed ? identity_record_save(rt, &record, err) : 0;
    pthread_mutex_unlock(&records_lock);
    return rv;
}

void storage_identity_write_missed(const struct runtime *rt)
{
    pthread_mutex_lock(&records_lock);
    identity_record_write_missed(rt);
    pthread_mutex_unlock(&records_lock);
}

void storage_identity_purge(const struct runtime *rt, const char *key)
{
    cleanup_of(identity_record) struct identity_record record = {0};
    pthread_mutex_lock(&records_lock);
    if (identity_record_load(rt, key, &record) && record.removed && !record.restoring)
        identity_record_delete(rt, key);
    pthread_mutex_unlock(&records_lock);
}
