/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/volume/layer_data.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/fs/open_inside.h"
#include "base/time/clock.h"
#include "runtime/bundle/container_record.h"
#include "runtime/common/internal.h"
#include "runtime/common/tree_size.h"
#include "runtime/container/container.h"
#include "runtime/image/image.h"
#include "runtime/volume/volume.h"
#include "runtime/volume/volume_adopt.h"
#include "runtime/volume/volume_replace.h"
#include "runtime/volume/volumes_disk.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/openat2.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    LAYER_DEPTH_MAX = 32,
    /* After so many entries, a directory that is known to have data is not measured further. */
    MEASURED_ENTRIES_MAX = 2000,
};

static int open_in_layer(const char *layer, const char *path, int flags)
{
    const struct open_how how = {.flags = (unsigned)(flags | O_CLOEXEC),
                                 .resolve = RESOLVE_IN_ROOT | RESOLVE_NO_SYMLINKS};
    cleanup_close int root = open(layer, O_PATH | O_DIRECTORY | O_CLOEXEC);
    return root < 0 ? -1 : open_resolved(root, path, &how);
}

static DIR *open_listing(int parent, const char *name)
{
    const int fd = openat(parent, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    DIR *dir = fd < 0 ? NULL : fdopendir(fd);
    if (!dir && fd >= 0)
        close(fd);
    return dir;
}

static const char *next_name(DIR *dir)
{
    for (const struct dirent *e; (e = readdir(dir));)
        if (!str_equal(e->d_name, ".") && !str_equal(e->d_name, ".."))
            return e->d_name;
    return NULL;
}

/* *@ret stays zeroed if the image is gone. */
static void read_image_of(struct runtime *rt, const char *id, struct image *ret)
{
    cleanup_record struct container_record record = {0};
    struct err ignored;
    if (container_record_load(rt, id, &record, &ignored) == 0)
        image_find(rt, record.image_digest, ret, &ignored);
}

/* --- finding ---------------------------------------------------------------------------------- */

struct layer_walk {
    char *const *layers;
    size_t layers_n;
    int64_t entries, entries_max;
    struct written_files *files;
};

/* The copy that chown or chmod causes has the size and the time of the original. */
static bool is_as_in_image(struct layer_walk *w, const char *path, const struct stat *own)
{
    w->entries += (int64_t)w->layers_n / 16; /* an image may have hundreds */
    for (size_t i = w->layers_n; i-- > 0;) {
        cleanup_close int fd = open_in_layer(w->layers[i], path, O_PATH);
        struct stat st;
        if (fd >= 0 && fstat(fd, &st) == 0)
            return st.st_size == own->st_size && st.st_mtime == own->st_mtime &&
                   st.st_mtim.tv_nsec == own->st_mtim.tv_nsec;
    }
    return false;
}

static void examine_file(struct layer_walk *w, const char *path, const struct stat *st)
{
    struct written_file file = {
        .path = path, .bytes = st->st_size, .is_regular = S_ISREG(st->st_mode)};
    if (!written_file_is_data(&file))
        return;
    file.is_as_in_image = is_as_in_image(w, path, st);
    if (written_file_is_data(&file))
        written_files_add(w->files, &file);
}

static void count_unread(struct layer_walk *w, const char *directory)
{
    cleanup_free char *path = str_printf("%s/unread", directory);
    written_files_add(w->files, &(struct written_file){.path = path});
}

static void walk_layer(struct layer_walk *w, int parent, const char *name, const char *path,
                       int depth)
{
    DIR *dir = depth < LAYER_DEPTH_MAX ? open_listing(parent, name) : NULL;
    if (!dir) {
        if (depth == LAYER_DEPTH_MAX || errno != ENOENT)
            count_unread(w, path);
        return;
    }
    for (const char *entry; (entry = next_name(dir));) {
        cleanup_free char *below = str_printf("%s/%s", path, entry);
        struct stat st;
        if (++w->entries > w->entries_max) {
            count_unread(w, path);
            break;
        }
        if (w->entries > MEASURED_ENTRIES_MAX && written_files_cover(w->files, path))
            break;
        if (fstatat(dirfd(dir), entry, &st, AT_SYMLINK_NOFOLLOW) < 0)
            continue;
        if (!S_ISDIR(st.st_mode))
            examine_file(w, below, &st);
        else if (written_directory_may_have_data(below))
            walk_layer(w, dirfd(dir), entry, below, depth + 1);
    }
    closedir(dir);
}

int64_t layer_data_find_in(const char *upper, char *const *layers, int64_t entries_max,
                           struct written_files *ret)
{
    struct layer_walk w = {.layers = layers, .entries_max = entries_max, .files = ret};
    while (layers && layers[w.layers_n])
        w.layers_n++;
    walk_layer(&w, AT_FDCWD, upper, "", 0);
    return w.entries;
}

int64_t layer_data_find(struct runtime *rt, const char *id, struct written_files *ret)
{
    cleanup_free char *upper = container_file_path(rt, id, "upper");
    struct image image = {0};
    /* Most layers have nothing that needs to be compared with their image. */
    int64_t entries = layer_data_find_in(upper, NULL, LAYER_DATA_ENTRIES_MAX, ret);
    if (ret->directories_n == 0)
        return entries;
    written_files_cleanup(ret);
    read_image_of(rt, id, &image);
    entries += layer_data_find_in(upper, image.layer_dirs, LAYER_DATA_ENTRIES_MAX, ret);
    image_release(&image);
    return entries;
}

/* --- keeping ---------------------------------------------------------------------------------- */

/* Returns true if @layer has anything in @directory. */
static bool measure_in_layer(const char *layer, const char *directory, struct tree_size *size)
{
    cleanup_close int fd = open_in_layer(layer, directory, O_PATH | O_DIRECTORY);
    cleanup_free char *path = str_printf("%s%s", layer, directory);
    DIR *dir = fd < 0 ? NULL : open_listing(fd, ".");
    if (!dir)
        return false;
    const bool has_files = next_name(dir) != NULL;
    closedir(dir);
    tree_size_add(path, NULL, size);
    return has_files;
}

static bool measure_in_image(struct runtime *rt, const struct layer_data_order *order,
                             struct tree_size *size)
{
    struct image image = {0};
    bool has_files = false;
    read_image_of(rt, order->id, &image);
    for (char **layer = image.layer_dirs; layer && *layer; layer++)
        has_files |= measure_in_layer(*layer, order->directory, size);
    image_release(&image);
    return has_files;
}

/* Overlayfs marks a deleted file with the device 0/0, which would be a file again in a volume. */
static void remove_whiteouts(int parent, const char *name, int depth)
{
    DIR *dir = depth < LAYER_DEPTH_MAX ? open_listing(parent, name) : NULL;
    if (!dir)
        return;
    for (const char *entry; (entry = next_name(dir));) {
        struct stat st;
        if (fstatat(dirfd(dir), entry, &st, AT_SYMLINK_NOFOLLOW) < 0)
            continue;
        if (S_ISCHR(st.st_mode) && st.st_rdev == 0)
            unlinkat(dirfd(dir), entry, 0);
        else if (S_ISDIR(st.st_mode))
            remove_whiteouts(dirfd(dir), entry, depth + 1);
    }
    closedir(dir);
}

/* The program may never have synced what it wrote. */
static int sync_disk_of(const char *path, struct err *err)
{
    cleanup_close int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    return fd < 0 || syncfs(fd) < 0 ? err_errno(err, errno, "sync %s", path) : 0;
}

static int move_written(struct runtime *rt, const char *from, const char *name, int64_t bytes,
                        struct err *err)
{
    cleanup_free char *to = volume_folder(rt, name);
    if (rename(from, to) < 0) {
        if (errno != EXDEV)
            return err_errno(err, errno, "rename %s", from);
        cleanup_close int fd = open(from, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
        if (volume_check_room(rt, bytes, err) < 0 || volume_adopt_copy(rt, fd, name, err) < 0)
            return err->code;
    }
    remove_whiteouts(AT_FDCWD, to, 0);
    return sync_disk_of(to, err);
}

static bool copy_with_image(struct runtime *rt, const struct layer_data_order *order, int64_t bytes)
{
    cleanup_free char *to = volume_folder(rt, order->name);
    struct err ignored;
    return bytes <= MIN(order->budget_bytes, LAYER_DATA_COPY_MAX_BYTES) &&
           volume_check_room(rt, bytes, &ignored) == 0 &&
           volume_adopt_layer(rt, order->id, order->directory, order->name, &ignored) == 0 &&
           file_exists(to);
}

static int64_t bytes_of_kept(struct runtime *rt, const char *name)
{
    cleanup_free char *path = volume_folder(rt, name);
    struct tree_size size = {0};
    tree_size_add(path, NULL, &size);
    return size.bytes;
}

int layer_data_keep(struct runtime *rt, const struct layer_data_order *order, struct err *err)
{
    const bool is_rest = str_equal(order->directory, WRITTEN_ELSEWHERE);
    cleanup_free char *upper = container_file_path(rt, order->id, "upper");
    cleanup_free char *from = str_printf("%s%s", upper, is_rest ? "" : order->directory);
    cleanup_free char *spent = container_file_path(rt, order->id, order->name);
    struct tree_size own = {0}, below = {0};
    if (volumes_disk_check(rt, err) < 0)
        return err->code;
    /* This also shows that no link is on the way to @from. */
    if (!measure_in_layer(upper, order->directory, &own))
        return err_set(err, ERR_NOTFOUND, "cannot read %s", from);
    const bool is_mixed = !is_rest && measure_in_image(rt, order, &below);
    const bool is_copied = is_mixed && copy_with_image(rt, order, own.bytes + below.bytes);
    if (!is_copied && move_written(rt, from, order->name, own.bytes, err) < 0)
        return err->code;
    /* A removal that is repeated must not make another copy. */
    if (rename(from, spent) < 0 && errno != ENOENT)
        file_remove_tree(from, NULL);
    cleanup_of(old_note) struct old_note note = {
        .reason = str_printf("%s%s", order->reason,
                             is_mixed && !is_copied ? ", without the image's files" : ""),
        .since_ms = clock_wall_ms(),
        .bytes = is_copied ? bytes_of_kept(rt, order->name) : own.bytes};
    /* On a full disk, its name has to do. */
    old_data_write(rt, order->name, &note, &(struct err){0});
    return 0;
}

int layer_data_set_aside(struct runtime *rt, const char *id, char **ret_path, struct err *err)
{
    cleanup_free char *upper = container_file_path(rt, id, "upper");
    cleanup_free char *path =
        str_printf("%s/" LAYER_DATA_ASIDE "%s-%" PRId64, rt->data_dir, id, clock_wall_ms() / 1000);
    /* It may have set-user-ID programs. */
    if (chown(upper, geteuid(), getegid()) < 0 || chmod(upper, 0700) < 0 || rename(upper, path) < 0)
        return err_errno(err, errno, "keep the files of %s", id);
    if (sync_disk_of(path, err) < 0)
        return err->code;
    *ret_path = steal(&path);
    return 0;
}

struct layer_data_sum layer_data_sum(struct runtime *rt)
{
    cleanup_free char *path = volume_folder(rt, "");
    struct layer_data_sum sum = {0};
    DIR *volumes = opendir(path), *top = opendir(rt->data_dir);
    for (const char *name; volumes && (name = next_name(volumes));) {
        cleanup_of(old_note) struct old_note note = {0};
        if (!old_data_is_of_layer(name))
            continue;
        old_data_read(rt, name, &note);
        sum.directories++;
        sum.bytes += note.bytes ?: bytes_of_kept(rt, name);
    }
    for (const char *name; top && (name = next_name(top));)
        sum.set_aside += str_starts(name, LAYER_DATA_ASIDE);
    if (volumes)
        closedir(volumes);
    if (top)
        closedir(top);
    return sum;
}
