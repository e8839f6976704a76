/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/common/file_stamps.h"

#include "base/base.h"

#include <errno.h>
#include <fts.h>
#include <sys/stat.h>

enum {
    SETTLED_MS = 1000, /* the coarsest change time of a file system that holds volumes */
};

/* FNV-1a. A collision only makes two directories disagree. */
static uint64_t hash_of(const char *text)
{
    uint64_t hash = 0xcbf29ce484222325;
    for (; *text; text++)
        hash = (hash ^ (unsigned char)*text) * 0x100000001b3;
    return hash;
}

static struct file_stamp stamp_of(const char *name, const struct stat *st, int64_t copied_ms)
{
    /* The time is in whole seconds, which is all that the copy's file system may keep. */
    cleanup_free char *kept = str_printf("%" PRId64 " %" PRId64 " %s", (int64_t)st->st_size,
                                         (int64_t)st->st_mtim.tv_sec, name);
    int64_t changed_ns = st->st_ctim.tv_sec * 1000000000 + st->st_ctim.tv_nsec;
    return (struct file_stamp){.appearance = hash_of(kept),
                               .inode = st->st_ino,
                               .changed_ns =
                                   changed_ns / 1000000 < copied_ms - SETTLED_MS ? changed_ns : 0};
}

static int compare_stamps(const void *a, const void *b)
{
    const struct file_stamp *x = a, *y = b;
    return (x->appearance > y->appearance) - (x->appearance < y->appearance);
}

static bool walk_tree(FTS *walk, size_t top_len, int64_t copied_ms, struct file_stamps *stamps)
{
    size_t capacity = 0;
    for (;;) {
        errno = 0;
        const FTSENT *entry = fts_read(walk);
        if (!entry)
            return errno == 0;
        if (entry->fts_info == FTS_DNR || entry->fts_info == FTS_ERR || entry->fts_info == FTS_NS ||
            entry->fts_info == FTS_DC)
            return false;
        if (entry->fts_info != FTS_F)
            continue;
        if (stamps->files_n == capacity) {
            capacity = 2 * capacity + 1;
            stamps->files = mem_resize(stamps->files, capacity, sizeof(*stamps->files));
        }
        stamps->files[stamps->files_n++] =
            stamp_of(entry->fts_path + top_len, entry->fts_statp, copied_ms);
    }
}

void file_stamps_read(const char *path, int64_t copied_ms, struct file_stamps *ret)
{
    cleanup_free char *top = str_printf("%s/.", path); /* it may be a symbolic link */
    FTS *walk = fts_open((char *[]){top, NULL}, FTS_PHYSICAL | FTS_NOCHDIR, NULL);
    *ret = (struct file_stamps){0};
    if (!walk)
        return;
    ret->known = walk_tree(walk, strlen(top), copied_ms, ret);
    fts_close(walk);
    if (ret->files)
        qsort(ret->files, ret->files_n, sizeof(*ret->files), compare_stamps);
}

bool file_stamps_agree(const struct file_stamps *before, const struct file_stamps *now)
{
    if (!before->known || !now->known)
        return false;
    for (size_t i = 0; i < now->files_n && before->files_n > 0; i++) {
        const struct file_stamp *file = &now->files[i];
        const struct file_stamp *old =
            bsearch(file, before->files, before->files_n, sizeof(*file), compare_stamps);
        if (old &&
            (old->inode != file->inode || old->changed_ns != file->changed_ns || !file->changed_ns))
            return false;
    }
    return true;
}
