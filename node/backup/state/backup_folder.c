/* SPDX-License-Identifier: Apache-2.0 */
#include "node/backup/state/backup_folder.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/log.h"
#include "runtime/container/mounts/mount_probe.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

enum {
    MIB = 1 << 20,
};

/* --- reading it ------------------------------------------------------------------------------ */

int backup_folder_list(const char *folder, const char *node, struct backup_file **ret_files,
                       size_t *ret_n, struct err *err)
{
    struct backup_file *files = NULL;
    size_t n = 0;
    if (mount_probe(folder, err) < 0)
        return ERR_UNAVAILABLE;
    DIR *dir = opendir(folder);
    if (!dir && errno != ENOENT)
        return err_errno(err, errno, "open directory %s", folder);
    for (struct dirent *e; dir && (e = readdir(dir));) {
        struct backup_file file = {0};
        struct stat st;
        if (!backup_name_parse(e->d_name, &file) || strcmp(file.node, node) != 0 ||
            fstatat(dirfd(dir), e->d_name, &st, AT_SYMLINK_NOFOLLOW) < 0 || !S_ISREG(st.st_mode))
            continue;
        file.size = st.st_size;
        ARRAY_ADD(files, n) = file;
    }
    if (dir)
        closedir(dir);
    backup_files_kept(files, n, INT64_MAX, INT64_MAX); /* sorts them */
    *ret_files = files;
    *ret_n = n;
    return 0;
}

/* --- writing it ------------------------------------------------------------------------------ */

/* A process that was killed while it wrote left "NAME.tmp.…" (base/fs/file.h). Another cluster may
 * have a member of that name, which writes into a shared folder now. */
static void remove_torn(const char *folder, const struct backup_file *own)
{
    DIR *dir = opendir(folder);
    for (struct dirent *e; dir && (e = readdir(dir));) {
        struct backup_file file = {0};
        char *end = strstr(e->d_name, ".backup.tmp.");
        if (!end)
            continue;
        cleanup_free char *name = str_printf("%.*s.backup", (int)(end - e->d_name), e->d_name);
        if (backup_name_parse(name, &file) && strcmp(file.node, own->node) == 0 &&
            strcmp(file.cluster, own->cluster) == 0)
            unlinkat(dirfd(dir), e->d_name, 0);
    }
    if (dir)
        closedir(dir);
}

static int check_folder(const char *folder, bool make, struct err *err)
{
    struct stat st;
    if (mount_probe(folder, err) < 0)
        return ERR_UNAVAILABLE;
    if (make)
        return file_mkdirs(folder, 0700, err) < 0 ? err->code : file_sync_parent(folder, err);
    if (stat(folder, &st) < 0 && errno == ENOENT)
        return err_set(err, ERR_NOTFOUND, "directory %s not found: create or mount it", folder);
    if (stat(folder, &st) < 0)
        return err_errno(err, errno, "open directory %s", folder);
    return S_ISDIR(st.st_mode) ? 0 : err_set(err, ERR_INVALID, "%s is not a directory", folder);
}

/* @ret_max: what all backups of a member may take. */
static int check_room(const char *folder, size_t len, int64_t *ret_max, struct err *err)
{
    struct statvfs fs;
    if (statvfs(folder, &fs) < 0)
        return err_errno(err, errno, "check free space in %s", folder);
    int64_t tenth = (int64_t)(fs.f_blocks * fs.f_frsize / 10);
    int64_t spare = tenth < BACKUP_SPARE_BYTES ? tenth : BACKUP_SPARE_BYTES;
    int64_t room = (int64_t)(fs.f_bavail * fs.f_frsize);
    *ret_max = tenth;
    if (room - (int64_t)len >= spare)
        return 0;
    return err_set(
        err, ERR_NOSPACE,
        "not enough space in %s for %.1f MiB: %.1f MiB free, of which %.1f MiB must stay free",
        folder, (double)len / MIB, (double)room / MIB, (double)spare / MIB);
}

/* Only the newest of this cluster stay. @written is there whatever the others' names say. */
static void remove_old(const char *folder, const struct backup_file *written, int64_t keep,
                       int64_t max_bytes)
{
    struct backup_file *files;
    size_t n, ours = 0;
    struct err err;
    if (backup_folder_list(folder, written->node, &files, &n, &err) < 0) {
        log_warn("backup", "cannot remove old backups: %s", err.msg);
        return;
    }
    for (size_t i = 0; i < n; i++)
        if (strcmp(files[i].cluster, written->cluster) == 0 &&
            (files[i].index != written->index || files[i].at_ms != written->at_ms))
            files[ours++] = files[i];
    for (size_t i = backup_files_kept(files, ours, keep - 1, max_bytes - written->size); i < ours;
         i++) {
        char name[BACKUP_NAME_BYTES];
        backup_name_format(&files[i], name);
        cleanup_free char *path = str_printf("%s/%s", folder, name);
        if (unlink(path) < 0 && errno != ENOENT)
            log_warn("backup", "remove %s: %s", path, strerror(errno));
    }
    free(files);
}

int backup_folder_write(const char *folder, bool make, const struct backup_file *file,
                        const struct buf *content, int64_t keep, struct err *err)
{
    char name[BACKUP_NAME_BYTES];
    struct backup_file written = *file;
    int64_t max_bytes = 0;
    int rv = check_folder(folder, make, err);
    if (rv < 0)
        return rv;
    remove_torn(folder, file);
    backup_name_format(file, name);
    cleanup_free char *path = str_printf("%s/%s", folder, name);
    rv = check_room(folder, content->len, &max_bytes, err);
    if (rv == 0)
        rv = file_write(path, content->data, content->len, 0600, err);
    if (rv < 0)
        return rv;
    written.size = (int64_t)content->len;
    remove_old(folder, &written, keep, max_bytes);
    return 0;
}
