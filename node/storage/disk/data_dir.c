/* SPDX-License-Identifier: Apache-2.0 */
#include "node/storage/disk/data_dir.h"

#include "base/base.h"
#include "base/fs/file.h"

#include <dirent.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <sys/stat.h>
#include <unistd.h>

#define MARK "lock"

enum {
    ENTRY_KEPT = 1,      /* it goes with the volumes */
    ENTRY_MOUNTABLE = 2, /* it may be a disk, or a link to one, which uninstall does not empty */
};

static const struct data_entry {
    const char *pattern;
    unsigned flags;
    const char *proof; /* a file below it that only Wherry creates */
} data_entries[] = {
    {"backups", ENTRY_KEPT, NULL}, /* they say what belongs to the volumes */
    {"builds", 0, NULL},
    {"catalog", 0, NULL},
    {"containers", 0, NULL},
    {"docker-link", 0, NULL},
    {"files", ENTRY_KEPT, NULL}, /* programs may have written to them */
    {"http.crt", 0, NULL},
    {"identity", 0, NULL},
    {"identity.left", 0, NULL},
    {"images", 0, NULL},
    {MARK, ENTRY_KEPT, NULL},
    {"no-quorum-told.*", 0, NULL},
    {"raft", 0, NULL},
    {"raft.damaged-*", 0, NULL},
    {"raft.restored", 0, NULL},
    {"reserve", 0, NULL},
    {"restic", 0, NULL},
    {"spare", 0, NULL},
    {"standalone", 0, NULL},
    {"stopped", 0, NULL},
    {"storage", 0, NULL},
    {"swap", ENTRY_MOUNTABLE, NULL},
    {"trash", 0, NULL},
    {"upload", 0, NULL},
    {"usage", 0, NULL},
    {"vm", 0, "kernel"}, /* 'wherry-vm setup' may come before the first start */
    {"vm.lock", 0, NULL},
    {"volumes", ENTRY_KEPT | ENTRY_MOUNTABLE, NULL},
    {".wherry-*", 0, "."},
};

/* The temporary files of file_write() count as the entry that they were to become. */
static const struct data_entry *find_entry(const char *name)
{
    for (size_t i = 0; i < ARRAY_SIZE(data_entries); i++) {
        cleanup_free char *temporary = str_printf("%s.tmp.[0-9]*.[0-9]*", data_entries[i].pattern);
        if (fnmatch(data_entries[i].pattern, name, 0) == 0 || fnmatch(temporary, name, 0) == 0)
            return &data_entries[i];
    }
    return NULL;
}

bool data_dir_uses(const char *name)
{
    return find_entry(name) != NULL;
}

bool data_dir_goes_with_volumes(const char *name)
{
    const struct data_entry *entry = find_entry(name);
    return entry && entry->flags & ENTRY_KEPT;
}

static bool has_below(const char *dir, const char *name)
{
    cleanup_free char *path = str_printf("%s/%s", dir, name);
    return file_exists(path);
}

/* A copy of a data directory may lack the mark. */
static bool was_used(const char *dir)
{
    cleanup_free char *mark = str_printf("%s/" MARK, dir);
    struct stat st;
    return (lstat(mark, &st) == 0 && st.st_mode == (S_IFREG | 0600) && st.st_size == 0) ||
           has_below(dir, "identity/node.key") || has_below(dir, "images/index.db");
}

static int is_content(const struct dirent *e)
{
    return !str_equal(e->d_name, ".") && !str_equal(e->d_name, "..") &&
           !str_equal(e->d_name, "lost+found");
}

static bool holds_data(const char *path)
{
    struct stat st;
    if (stat(path, &st) < 0)
        return false;
    if (!S_ISDIR(st.st_mode))
        return st.st_size > 0;
    DIR *dir = opendir(path);
    bool found = !dir;
    for (const struct dirent *e; !found && (e = readdir(dir));)
        found = is_content(e);
    if (dir)
        closedir(dir);
    return found;
}

static bool is_elsewhere(const char *path)
{
    struct statx st;
    return statx(AT_FDCWD, path, AT_SYMLINK_NOFOLLOW, STATX_TYPE, &st) == 0 &&
           (S_ISLNK(st.stx_mode) || st.stx_attributes & STATX_ATTR_MOUNT_ROOT);
}

/* Up to 0.10.0, 'uninstall --keep-volumes' left no mark, and a copy or a disk with the volumes has
 * none either. Unlike a user's directories, these are private, or were put here with the volumes.
 */
static bool was_kept(const char *dir, const char *path)
{
    cleanup_free char *volumes = str_printf("%s/volumes", dir);
    struct stat st;
    if (is_elsewhere(volumes) && is_elsewhere(path))
        return true;
    return file_exists(volumes) && stat(path, &st) == 0 && st.st_uid == geteuid() &&
           st.st_mode == (S_IFDIR | 0700);
}

static bool is_in_the_way(const char *dir, const char *name)
{
    cleanup_free char *path = str_printf("%s/%s", dir, name);
    const struct data_entry *entry = find_entry(name);
    if (!entry || (entry->proof && has_below(path, entry->proof)) ||
        (entry->flags & ENTRY_MOUNTABLE && is_elsewhere(path)) ||
        (entry->flags & ENTRY_KEPT && was_kept(dir, path)))
        return false;
    return holds_data(path);
}

int data_dir_check(const char *path, struct err *err)
{
    cleanup_buf struct buf names = BUF_INIT;
    struct dirent **entries = NULL;
    const int n = was_used(path) ? 0 : scandir(path, &entries, is_content, alphasort);
    for (int i = 0; i < n; i++) {
        if (is_in_the_way(path, entries[i]->d_name))
            buf_printf(&names, "%s%s", names.len ? ", " : "", entries[i]->d_name);
        free(entries[i]);
    }
    free(entries);
    if (names.len == 0)
        return 0;
    return err_set(
        err, ERR_INVALID,
        "cannot use %s as the data directory: Wherry could delete files that are already there "
        "(%s); move them, or set the daemon's --data to an empty directory",
        path, names.data);
}

int data_dir_claim(const char *path, struct err *err)
{
    cleanup_free char *mark = str_printf("%s/" MARK, path);
    if (data_dir_check(path, err) < 0 || file_mkdirs(path, 0710, err) < 0)
        return err->code;
    /* Before anything else, so that a first start that fails leaves nothing in the way of the next.
     * Whoever locks the file reports a failure. */
    const int fd = open(mark, O_RDONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (fd >= 0) {
        fchmod(fd, 0600);
        close(fd);
    }
    return 0;
}
