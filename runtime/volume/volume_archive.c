/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/volume/volume_archive.h"

#include "base/base.h"
#include "base/digest.h"
#include "base/fs/file.h"
#include "base/tree/tar_write.h"
#include "base/tree/tree_reader.h"
#include "base/tree/tree_writer.h"
#include "runtime/common/internal.h"
#include "runtime/image/image_helper.h"
#include "runtime/volume/volume.h"
#include "runtime/volume/volume_replace.h"
#include "runtime/volume/volume_snapshot.h"

#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    BATCH_BYTES_MAX = 16 << 20,
};

struct archiving {
    struct runtime *rt;
    const struct volume_archive *archive;
    int64_t told_mb, read_bytes;
    struct tree_writer *writer;
    int batch_fd; /* shared with wherry-image */
    struct buf batch;
};

static bool tell_progress(void *arg, int64_t bytes)
{
    struct archiving *a = arg;
    if (!a->archive->progress || bytes >> 20 == a->told_mb)
        return true;
    a->told_mb = bytes >> 20;
    cleanup_free char *text = str_printf("%" PRId64 " MB", a->told_mb);
    return a->archive->progress(a->archive->arg, text);
}

static int write_items(struct tree_reader *reader, struct tar_writer *tar, struct err *err)
{
    struct tree_item item;
    tree_reader_begin(reader, true);
    while (tree_reader_next(reader, &item, err) == 0) {
        if (item.kind == TREE_END)
            return tar_writer_end(tar, err);
        if (tar_write_item(tar, &item, tree_reader_file(reader), err) < 0)
            return err_wrap(err, "%.100s", item.path);
        tree_reader_skip_contents(reader);
    }
    return err->code;
}

static int open_snapshot(struct runtime *rt, const char *name, const char *snapshot,
                         struct err *err)
{
    cleanup_free char *path = NULL;
    if (volume_snapshot_path(rt, name, snapshot, &path, err) < 0)
        return err->code;
    const int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    return fd < 0 ? err_errno(err, errno, "open %s", path) : fd;
}

int volume_archive_write(struct runtime *rt, const char *name, const char *snapshot,
                         const struct volume_archive *archive, int64_t max_bytes, struct err *err)
{
    struct archiving a = {.archive = archive};
    cleanup_close int dir = *str_or_empty(snapshot) ? open_snapshot(rt, name, snapshot, err)
                                                    : volume_open(rt, name, err);
    if (dir < 0)
        return dir;
    struct tree_reader *reader = tree_reader_new(dir);
    struct tar_writer *tar = tar_writer_new(&(struct tar_options){.fd = archive->fd,
                                                                  .max_bytes = max_bytes,
                                                                  .owners = true,
                                                                  .on_progress = tell_progress,
                                                                  .arg = &a});
    const int rv = write_items(reader, tar, err);
    tar_writer_free(tar);
    tree_reader_free(reader);
    return rv;
}

/* An archive of 'wherry backup get' begins at or below volumes/NAME/data, and not with the top or
 * "volumes". It may be only a part of the volume, and lacks the owner and mode of the top, so it is
 * refused instead of being unpacked further up. */
static int check_first_item(struct tree_bytes items, struct err *err)
{
    struct tree_item first;
    if (items.len == 0)
        return 0;
    if (tree_item_decode(&items, &first, err) < 0)
        return err->code;
    if (fnmatch("volumes/*/data", str_or_empty(first.path), FNM_PATHNAME | FNM_LEADING_DIR) != 0)
        return 0;
    return err_set(
        err, ERR_INVALID,
        "cannot restore an archive from 'wherry backup get': restore with --at TIME instead, or "
        "extract it as root and restore the output of 'tar -c -C volumes/*/data .'");
}

static int on_items(void *arg, char **words, size_t n, enum image_answer *ret_answer,
                    struct err *err)
{
    struct archiving *a = arg;
    const off_t len = lseek(a->batch_fd, 0, SEEK_CUR);
    if (n != 2 || !str_equal(words[0], "items") || len < 0 || len > BATCH_BYTES_MAX)
        return err_set(err, ERR_INTERNAL, "unexpected response from wherry-image");
    char *items = buf_reserve(&a->batch, (size_t)len);
    if (pread(a->batch_fd, items, (size_t)len, 0) != len || lseek(a->batch_fd, 0, SEEK_SET) < 0)
        return err_set(err, ERR_IO, "cannot read from wherry-image");
    if (a->read_bytes == 0 && check_first_item((struct tree_bytes){items, (size_t)len}, err) < 0)
        return err->code;
    a->read_bytes += len;
    *ret_answer = tell_progress(a, a->read_bytes) ? IMAGE_ANSWER_YES : IMAGE_ANSWER_NO;
    if (volume_check_room(a->rt, len, err) < 0)
        return err->code;
    return tree_writer_put_encoded(a->writer, items, (size_t)len, err);
}

static int check_digest(const struct volume_archive *archive, struct err *err)
{
    char digest[DIGEST_TEXT];
    if (!*str_or_empty(archive->digest))
        return 0;
    if (digest_file_text(archive->fd, digest, err) < 0)
        return err->code;
    return str_equal(digest, archive->digest)
               ? 0
               : err_set(err, ERR_CORRUPT, "the archive was corrupted in transit: try again");
}

int volume_archive_read(struct runtime *rt, const struct volume_archive *archive, const char *path,
                        struct err *err)
{
    cleanup_free char *empty = str_printf("%s/empty", rt->run_dir);
    cleanup_free char *max = str_printf("%d", BATCH_BYTES_MAX);
    cleanup_close int dir = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    cleanup_close int batch_fd = dir < 0 ? -1 : memfd_create("items", MFD_CLOEXEC);
    if (batch_fd < 0)
        return err_errno(err, errno, "open %s", path);
    /* Its files take about as much room, or more if it is compressed. on_items() finds that out. */
    struct stat st;
    if (fstat(archive->fd, &st) == 0 && volume_check_room(rt, st.st_size, err) < 0)
        return err->code;
    if (check_digest(archive, err) < 0 || file_mkdirs(empty, 0755, err) < 0)
        return err->code;
    struct archiving a = {
        .rt = rt, .archive = archive, .writer = tree_writer_new(dir, true), .batch_fd = batch_fd};
    const struct image_helper_job job = {.argv = (const char *[]){"tar-items", empty, max, NULL},
                                         .input_fd = batch_fd,
                                         .second_fd = archive->fd,
                                         .label = "archive",
                                         .on_line = on_items,
                                         .arg = &a};
    int rv = image_helper_run(rt, &job, err);
    if (rv == 0)
        rv = tree_writer_finish(a.writer, err);
    if (rv == 0 && syncfs(dir) < 0)
        rv = err_errno(err, errno, "sync %s", path);
    tree_writer_free(a.writer);
    buf_release(&a.batch);
    return rv;
}

static int fill_from_archive(struct runtime *rt, const void *archive, const char *path,
                             struct err *err)
{
    return volume_archive_read(rt, archive, path, err);
}

int volume_archive_restore(struct runtime *rt, const char *name,
                           const struct volume_archive *archive, bool force, struct err *err)
{
    if (volume_check_unmounted(rt, name, err) < 0 ||
        (!force && volume_check_empty(rt, name, err) < 0))
        return err->code;
    return volume_replace(rt, name, "replaced by an archive", fill_from_archive, archive, err);
}
