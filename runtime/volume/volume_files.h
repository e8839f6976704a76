/* SPDX-License-Identifier: Apache-2.0 */
/*
 * volume_files - list one directory of a volume, or read a piece of one file, while it is in use.
 *
 * The tree is untrusted and may change at any time. No link is followed, no mount is entered, and
 * only regular files and directories are opened. Paths are relative to the directory @top, and ""
 * is that directory itself.
 *
 * Names and paths are printable UTF-8. Any other byte is written as \xNN, and so is a backslash
 * that an x follows, so every name in a listing leads back to its file. Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_VOLUME_VOLUME_FILES_H
#define WHERRY_RUNTIME_VOLUME_VOLUME_FILES_H

#include <stddef.h>
#include <stdint.h>

struct err;

enum {
    VOLUME_FILES_MAX = 3000, /* with the longest names, a listing still fits into one message */
    VOLUME_PIECE_BYTES = 1 << 20,
};

struct volume_file {
    char *name;
    const char *type; /* "file", "dir", "symlink", "fifo", "socket", "chardev" or "dev" */
    int64_t size_bytes;
    int64_t modified_ms;
};

struct volume_files {
    struct volume_file *files; /* in no particular order */
    size_t files_n;
    bool cut; /* the directory has more than VOLUME_FILES_MAX entries, and these are some of them */
};

/* List the directory @path. The caller releases *@ret. */
int volume_files_list(int top, const char *path, struct volume_files *ret, struct err *err);

void volume_files_release(struct volume_files *files);

struct volume_piece {
    unsigned char *data;
    size_t len;         /* at most VOLUME_PIECE_BYTES, and 0 at the end of the file */
    int64_t size_bytes; /* of the whole file */
    char *stamp;        /* identifies the file and its last change */
    bool changed;       /* the file has been written to since its first piece was opened */
};

/* Read the regular file @path from @offset on. @stamp is that of the first piece, or "" for the
 * first piece itself, whose @offset is 0. Fails with ERR_CONFLICT if another file has taken the
 * name since then. The caller frees the data and the stamp of *@ret. */
int volume_files_read(int top, const char *path, int64_t offset, const char *stamp,
                      struct volume_piece *ret, struct err *err);

#endif
