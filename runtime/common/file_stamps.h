/* SPDX-License-Identifier: Apache-2.0 */
/*
 * file_stamps - record inode numbers and change times, which reveal changes but are lost in a copy.
 *
 * A copy keeps a file's path, size and modification time, and a program can change the file without
 * changing those. But the program cannot preserve both the inode number and the change time. A
 * file's "stamp" records these two values. Two copies of a directory may be compared by size and
 * time only if the stamps taken from the original at both times agree. Any thread.
 */
#ifndef WHERRY_RUNTIME_COMMON_FILE_STAMPS_H
#define WHERRY_RUNTIME_COMMON_FILE_STAMPS_H

#include <stddef.h>
#include <stdint.h>

struct file_stamp {
    uint64_t appearance; /* a hash of the file's path, size and modification time */
    uint64_t inode;
    /* The change time. It is 0 if the change is so recent that another change could get the same
     * time. */
    int64_t changed_ns;
};

/* The stamps of a directory tree. A zeroed struct means that they are unknown. The owner frees
 * @files. */
struct file_stamps {
    struct file_stamp *files; /* one for each regular file, sorted by appearance */
    size_t files_n;
    bool known;
};

/* Read the stamps of all files below the directory @path. Call this after copying the directory;
 * @copied_ms is the wall-clock time at which the copy began. If part of the tree cannot be read,
 * ret->known is false. Blocking. */
void file_stamps_read(const char *path, int64_t copied_ms, struct file_stamps *ret);

/* Return true if @before and @now are both known, and every file that has the same appearance in
 * both also has the same inode number and nonzero change time. Pure. */
bool file_stamps_agree(const struct file_stamps *before, const struct file_stamps *now);

#endif
