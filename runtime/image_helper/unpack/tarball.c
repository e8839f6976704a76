/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/image_helper/unpack/tarball.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/fs/open_inside.h"
#include "base/reason.h"
#include "base/tree/tar_write.h"
#include "base/tree/tree_item.h"
#include "runtime/image_helper/common/report.h"
#include "runtime/image_helper/common/stream.h"
#include "runtime/image_helper/common/tree.h"
#include "runtime/image_helper/unpack/entry.h"

#include <archive.h>
#include <archive_entry.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/openat2.h>
#include <linux/securebits.h>
#include <locale.h>
#include <sched.h>
#include <sys/fsuid.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

enum {
    READ_BYTES = 256 << 10,
    ITEMS_BYTES = 1 << 20,
    ENTRIES_MAX = 2000000,
};

/* --- the tree --------------------------------------------------------------------------------- */

/* Of the container's user namespace, which has as many as base/tree/tar_write.h says; 0: none. */
static uint32_t first_id;

/* Files are made as the namespace's user 0 from here on, with the capabilities kept: those of
 * others cannot be there (capabilities(7), "Effect of user ID changes on capabilities"). */
static int become_its_root(struct err *err)
{
    if (first_id == 0)
        return 0;
    if (prctl(PR_SET_SECUREBITS, SECBIT_NO_SETUID_FIXUP) < 0)
        return err_errno(err, errno, "keep capabilities");
    setfsgid(first_id);
    setfsuid(first_id);
    return 0;
}

/* A copy of all mounts of the container, out of its own mount namespace. */
static int clone_mounts(const char *path, bool all, int *ret_fd, struct err *err)
{
    cleanup_close int own = open("/proc/self/ns/mnt", O_RDONLY | O_CLOEXEC);
    cleanup_close int its = openat(TARBALL_TREE_FD, "ns/mnt", O_RDONLY | O_CLOEXEC);
    cleanup_close int root = openat(TARBALL_TREE_FD, path, O_PATH | O_DIRECTORY | O_CLOEXEC);
    if (own < 0 || its < 0 || root < 0 || setns(its, CLONE_NEWNS) < 0)
        return err_errno(err, errno, "enter the container's mount namespace (it may have exited)");
    int fd = (int)syscall(SYS_open_tree, root, "",
                          AT_EMPTY_PATH | (all ? AT_RECURSIVE : 0) | OPEN_TREE_CLONE |
                              OPEN_TREE_CLOEXEC);
    int failed = errno;
    if (setns(own, CLONE_NEWNS) < 0) {
        if (fd >= 0)
            close(fd);
        return err_errno(err, errno, "leave the container's mount namespace");
    }
    if (fd < 0)
        return err_errno(err, failed, "copy the container's mounts");
    *ret_fd = fd;
    return 0;
}

int tarball_open_tree(const char *root, bool mounts, uint32_t first, struct err *err)
{
    first_id = first;
    cleanup_close int fd = -1;
    if (root) {
        int rv = clone_mounts(root, mounts, &fd, err);
        if (rv < 0)
            return rv;
        if (dup2(fd, TARBALL_TREE_FD) < 0)
            return err_errno(err, errno, "duplicate file descriptor");
    }
    struct mount_attr attr = {.attr_set = MOUNT_ATTR_NODEV | MOUNT_ATTR_NOSUID | MOUNT_ATTR_NOEXEC};
    if (mount_setattr(TARBALL_TREE_FD, "", AT_EMPTY_PATH | AT_RECURSIVE, &attr, sizeof(attr)) < 0)
        return errno == ENOSYS
                   ? err_set(err, ERR_UNSUPPORTED, "copying files requires Linux 5.12 or newer")
                   : err_errno(err, errno, "restrict the container's mounts");
    return become_its_root(err);
}

/* Returns a descriptor or -errno. */
static int open_in_tree(const char *path, int flags)
{
    struct open_how how = {.flags = (unsigned)(flags | O_CLOEXEC),
                           .resolve = RESOLVE_IN_ROOT | RESOLVE_NO_MAGICLINKS};
    int fd = open_resolved(TARBALL_TREE_FD, path, &how);
    return fd < 0 ? -errno : fd;
}

/* The folder that holds @path, and the last name in it: "." for a path that ends with a folder. */
static int open_parent(const char *path, char base[NAME_MAX + 1], struct err *err)
{
    size_t len = strlen(path);
    while (len > 0 && path[len - 1] == '/')
        len--;
    bool folder = path[len] == '/' || len == 0;
    size_t begin = len;
    while (begin > 0 && path[begin - 1] != '/')
        begin--;
    size_t n = len - begin;
    if (n > NAME_MAX)
        return err_set(err, ERR_INVALID, "%.100s...: file name is too long", path);
    bool dots = n == 0 || (n == 1 && path[begin] == '.') ||
                (n == 2 && path[begin] == '.' && path[begin + 1] == '.');
    cleanup_free char *dir = folder || dots ? str_copy(path) : str_printf("%.*s", (int)begin, path);
    int fd = open_in_tree(*dir ? dir : "/", O_PATH | O_DIRECTORY);
    if (fd < 0)
        return err_errno(err, -fd, "%.150s", path);
    if (folder || dots) {
        memcpy(base, ".", 2);
    } else {
        memcpy(base, path + begin, n);
        base[n] = '\0';
    }
    return fd;
}

/* The name that @path has in an archive. */
static char *last_name(const char *path)
{
    cleanup_free char *copy = str_copy(path);
    size_t len = strlen(copy);
    while (len > 0 &&
           (copy[len - 1] == '/' || (copy[len - 1] == '.' && (len == 1 || copy[len - 2] == '/'))))
        copy[--len] = '\0';
    const char *slash = strrchr(copy, '/');
    const char *name = slash ? slash + 1 : copy;
    return str_copy(*name && strcmp(name, "..") != 0 ? name : ".");
}

int tarball_look(const char *path, bool time, struct err *err)
{
    char base[NAME_MAX + 1], link[4096] = "";
    struct stat st;
    struct err missing;
    cleanup_close int dir = open_parent(path, base, &missing);
    if (dir < 0) {
        if (missing.code != ERR_NOTFOUND && missing.reason != REASON_NOT_A_DIRECTORY) {
            *err = missing;
            return err->code;
        }
        report_path("look", "none 0 0 0 ");
        return 0;
    }
    if (fstatat(dir, base, &st, AT_SYMLINK_NOFOLLOW) < 0) {
        if (errno != ENOENT)
            return err_errno(err, errno, "%.150s", path);
        report_path("look", "none 1 0 0 ");
        return 0;
    }
    if (S_ISLNK(st.st_mode)) {
        ssize_t n = readlinkat(dir, base, link, sizeof(link) - 1);
        link[n > 0 ? n : 0] = '\0';
    }
    const char *kind = S_ISREG(st.st_mode)   ? "file"
                       : S_ISDIR(st.st_mode) ? "folder"
                       : S_ISLNK(st.st_mode) ? "link"
                                             : "other";
    cleanup_free char *text =
        str_printf("%s 1 %u %lld %s", kind, st.st_mode & 07777, (long long)st.st_size, link);
    report_path("look", text);
    cleanup_free char *seconds = str_printf("%lld", (long long)st.st_mtime);
    if (time)
        report_path("time", seconds);
    return 0;
}

/* --- out -------------------------------------------------------------------------------------- */

static bool on_progress(void *arg, int64_t bytes)
{
    const int64_t *max = arg;
    report_progress(bytes, *max);
    return true;
}

static int write_tree(const struct tar_options *o, int fd, const char *name, const char *as,
                      struct err *err)
{
    struct tar_writer *w = tar_writer_new(o);
    int rv = tar_write_tree(w, fd, name, as, err);
    if (rv == 0)
        rv = tar_writer_end(w, err);
    tar_writer_free(w);
    return rv;
}

int tarball_out(const char *path, const char *name, int64_t max_bytes, struct err *err)
{
    char base[NAME_MAX + 1];
    cleanup_close int dir = open_parent(path, base, err);
    if (dir < 0)
        return dir;
    cleanup_free char *as = name ? str_copy(name) : last_name(path);
    struct tar_options o = {.fd = TARBALL_ARCHIVE_FD,
                            .max_bytes = max_bytes,
                            .owners = true,
                            .first_id = first_id,
                            .dotted = name != NULL,
                            .on_progress = on_progress,
                            .arg = &max_bytes};
    return write_tree(&o, dir, base, as, err);
}

static bool is_opaque(void *arg, const char *path)
{
    (void)arg;
    return report_ask("opaque", path);
}

int tarball_layer(int64_t max_bytes, struct err *err)
{
    struct tar_options o = {
        .fd = TARBALL_ARCHIVE_FD, .max_bytes = max_bytes, .owners = true, .is_opaque = is_opaque};
    return write_tree(&o, TARBALL_TREE_FD, ".", ".", err);
}

/* --- in --------------------------------------------------------------------------------------- */

struct unpack {
    struct tree tree;
    struct archive *archive;
    bool owners;
    bool root; /* the folder that is unpacked into takes what the archive says of it */
    int64_t left;
    int64_t entries;
    struct buf items; /* that are still to be handed over */
};

static int check_kind(struct archive_entry *entry, const char *path, struct err *err)
{
    mode_t type = archive_entry_filetype(entry);
    if (archive_entry_hardlink(entry) || type == AE_IFREG || type == AE_IFDIR || type == AE_IFLNK ||
        type == AE_IFIFO)
        return 0;
    return err_set(err, ERR_UNSUPPORTED,
                   "cannot copy '%.150s' into a container: it is a device or socket", path);
}

static int64_t owner_uid, owner_gid;

void tarball_set_owner(int64_t uid, int64_t gid)
{
    owner_uid = uid;
    owner_gid = gid;
}

/* From what the archive says to what it is on this machine. */
static int set_owner(struct archive_entry *entry, bool owners, const char *path, struct err *err)
{
    int64_t uid = owners ? archive_entry_uid(entry) : owner_uid;
    int64_t gid = owners ? archive_entry_gid(entry) : owner_gid;
    if (first_id > 0 && (uid < 0 || gid < 0 || uid >= TAR_IDS || gid >= TAR_IDS))
        return err_set(
            err, ERR_INVALID,
            "'%.120s' is owned by %lld:%lld, which is outside the container's user namespace", path,
            (long long)uid, (long long)gid);
    archive_entry_set_uid(entry, uid + first_id);
    archive_entry_set_gid(entry, gid + first_id);
    return 0;
}

static int take_path(struct unpack *u, struct archive_entry *entry, char path[TREE_PATH_MAX],
                     struct err *err)
{
    const char *name = archive_entry_pathname(entry);
    if (!name)
        return err_set(err, ERR_UNSUPPORTED,
                       "the archive contains a file name that is not valid UTF-8");
    int rv = tree_clean(name, path, err);
    if (rv < 0)
        return rv;
    if (++u->entries > ENTRIES_MAX)
        return err_set(err, ERR_TOOBIG, "the archive has too many entries (limit %d)", ENTRIES_MAX);
    return 0;
}

static int unpack_entry(struct unpack *u, struct archive_entry *entry, struct err *err)
{
    char path[TREE_PATH_MAX];
    int rv = take_path(u, entry, path, err);
    if (rv < 0)
        return rv;
    if (strcmp(path, ".") == 0) /* the folder itself is there */
        return u->root && archive_entry_filetype(entry) == AE_IFDIR
                   ? entry_set_folder(entry, u->tree.root_fd, ".", ".", err)
                   : 0;
    cleanup_close int parent = -1;
    const char *base;
    struct stat st;
    bool folder = !archive_entry_hardlink(entry) && archive_entry_filetype(entry) == AE_IFDIR;
    if ((rv = check_kind(entry, path, err)) < 0 ||
        (rv = tree_parent(&u->tree, path, &parent, &base, err)) < 0)
        return rv;
    if ((rv = set_owner(entry, u->owners, path, err)) < 0)
        return rv;
    if (fstatat(parent, base, &st, AT_SYMLINK_NOFOLLOW) == 0) {
        if (folder && S_ISDIR(st.st_mode))
            return 0;
        if (folder || S_ISDIR(st.st_mode))
            return err_set(err, ERR_EXISTS,
                           folder ? "cannot overwrite non-directory '%.100s' with a directory"
                                  : "cannot overwrite directory '%.100s' with a file",
                           path);
        if (unlinkat(parent, base, 0) < 0)
            return err_errno(err, errno, "replace '%.100s'", path);
    }
    return entry_make(&u->tree, u->archive, entry, parent, base, path, &u->left, err);
}

/* What unpack_entry() would refuse, found without writing anything. */
static int check_entry(struct unpack *u, struct archive_entry *entry, struct err *err)
{
    char path[TREE_PATH_MAX];
    const void *block;
    size_t len;
    la_int64_t offset;
    int rv = take_path(u, entry, path, err);
    if (rv < 0 || (rv = check_kind(entry, path, err)) < 0)
        return rv;
    if (archive_entry_size(entry) > u->left)
        return err_set(err, ERR_NOSPACE, "the archive is larger than the free space on this node");
    u->left -= archive_entry_size(entry);
    /* Skipping would seek past the end of a file that was cut off. */
    do
        rv = archive_read_data_block(u->archive, &block, &len, &offset);
    while (rv == ARCHIVE_OK || rv == ARCHIVE_WARN);
    return rv == ARCHIVE_EOF ? 0 : archive_err(u->archive, "read archive", err);
}

typedef int (*entry_cb)(struct unpack *u, struct archive_entry *entry, struct err *err);

static int read_entries(struct unpack *u, entry_cb on_entry, struct err *err)
{
    struct archive_entry *entry;
    int64_t content_end = 0;
    int rv;
    while ((rv = archive_read_next_header(u->archive, &entry)) == ARCHIVE_OK ||
           rv == ARCHIVE_WARN) {
        content_end = archive_filter_bytes(u->archive, 0) + archive_entry_size(entry);
        if ((rv = on_entry(u, entry, err)) < 0)
            return rv;
    }
    if (rv == ARCHIVE_EOF || archive_lacks_only_padding(u->archive, content_end))
        return 0;
    return archive_err(u->archive, "read archive", err);
}

static int read_archive(struct unpack *u, entry_cb on_entry, struct err *err)
{
    setlocale(LC_CTYPE, "C.UTF-8"); /* libarchive converts names to the locale's characters */
    u->archive = archive_read_new();
    archive_read_support_format_tar(u->archive);
    archive_read_support_filter_gzip(u->archive);
    archive_read_support_filter_zstd(u->archive);
    int rv = archive_read_open_fd(u->archive, TARBALL_ARCHIVE_FD, READ_BYTES) == ARCHIVE_OK
                 ? read_entries(u, on_entry, err)
                 : archive_err(u->archive, "read archive", err);
    archive_read_free(u->archive);
    return rv;
}

int tarball_check(int64_t max_bytes, struct err *err)
{
    return read_archive(&(struct unpack){.left = max_bytes}, check_entry, err);
}

static int hand_over(struct unpack *u, struct err *err)
{
    const int rv = fd_write_all(TARBALL_TREE_FD, u->items.data, u->items.len);
    buf_reset(&u->items);
    if (rv < 0)
        return err_errno(err, -rv, "hand over the archive's files");
    return report_ask("items", "-") ? 0 : err_set(err, ERR_CANCELED, "canceled");
}

static int add_item(struct unpack *u, const struct tree_item *item, struct err *err)
{
    tree_item_encode(item, &u->items);
    return u->items.len >= ITEMS_BYTES ? hand_over(u, err) : 0;
}

static int convert_data(struct unpack *u, struct err *err)
{
    struct tree_item item = {.kind = TREE_DATA};
    const void *block;
    int rv;
    while ((rv = archive_read_data_block(u->archive, &block, &item.len, &item.offset)) ==
           ARCHIVE_OK) {
        item.data = block;
        if (add_item(u, &item, err) < 0)
            return err->code;
    }
    return rv == ARCHIVE_EOF ? 0 : archive_err(u->archive, "read archive", err);
}

static int convert_entry(struct unpack *u, struct archive_entry *entry, struct err *err)
{
    char path[TREE_PATH_MAX], link[TREE_PATH_MAX];
    cleanup_buf struct buf attributes = BUF_INIT;
    const char *first = archive_entry_hardlink(entry);
    struct tree_item item = {.kind = TREE_CREATE, .path = path};
    if (take_path(u, entry, path, err) < 0 || entry_describe(entry, &attributes, &item, err) < 0 ||
        (first && tree_clean(first, link, err) < 0))
        return err->code;
    if (first)
        item = (struct tree_item){.kind = TREE_HARD_LINK, .path = path, .link = link};
    if (add_item(u, &item, err) < 0)
        return err->code;
    return S_ISREG(item.mode) ? convert_data(u, err) : 0;
}

int tarball_items(struct err *err)
{
    struct unpack u = {0};
    const int rv = read_archive(&u, convert_entry, err) < 0 ? err->code : hand_over(&u, err);
    buf_release(&u.items);
    return rv;
}

int tarball_in(const char *path, bool owners, bool root, int64_t max_bytes, struct err *err)
{
    int dir = open_in_tree(path, O_RDONLY | O_DIRECTORY);
    if (dir < 0)
        return err_errno(err, -dir, "%.150s", path);
    struct unpack u = {.tree = {.root_fd = dir, .crosses = true},
                       .owners = owners,
                       .root = root,
                       .left = max_bytes};
    int rv = read_archive(&u, unpack_entry, err);
    /* Some kernels say only at the sync that there was no room. */
    if (rv == 0 && syncfs(dir) < 0)
        rv = err_errno(err, errno, "sync %.150s", path);
    close(dir);
    return rv;
}
