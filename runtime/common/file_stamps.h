/* SPDX-License-Identifier: Apache-2.0 */
/*
 * file_stamps - record inode numbers and change times, which reveal changes but are lost in a copy.
 *
 * A copy keeps a file's path, size and modification time, and a program can change the file without
 * changing those. But the program cannot preserve both the inode number and the change time. So two
 * copies may be compared by size and time only if the stamps of their originals agree. Any thread.
 */
#ifndef WHERRY_RUNTIME_COMMON_FILE_STAMPS_H
#define WHERRY_RUNTIME_COMMON_FILE_STAMPS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct file_stamp {
    uint64_t appearance; /* a hash of what a copy keeps */
    uint64_t inode;
    int64_t changed_ns; /* 0: so recent that the file could change again and keep it */
};

/* Zeroed, they are not known. The owner frees @files. */
struct file_stamps {
    struct file_stamp *files; /* of the regular files, sorted by appearance */
    size_t files_n;
    bool known;
};

/* Read the stamps of the directory @path, after a copy of it that began at the wall clock's
 * @copied_ms. They are not known if a part of it cannot be read. Blocking. */
void file_stamps_read(const char *path, int64_t copied_ms, struct file_stamps *ret);

/* True when both are known, and each file that appears the same in both is the same. Pure. */
bool file_stamps_agree(const struct file_stamps *before, const struct file_stamps *now);

#endif
