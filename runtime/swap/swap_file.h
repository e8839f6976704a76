/* SPDX-License-Identifier: Apache-2.0 */
/*
 * swap_file - the swap file that a node creates when it is asked to.
 *
 *     DATA/swap/CACHEDIR.TAG   tells backup programs to skip the directory
 *     DATA/swap/8192m          the file, named after its size
 *
 * To change the size, the new file is turned on before the old one is turned off, so that the old
 * file's pages have somewhere to go. No step needs to be atomic: a file that the kernel does not
 * accept is created again, and any other file that is not in use as swap is deleted.
 *
 * These functions block, and turning a full file off can take minutes. Only one call may run at a
 * time for each data directory.
 */
#ifndef WHERRY_RUNTIME_SWAP_SWAP_FILE_H
#define WHERRY_RUNTIME_SWAP_SWAP_FILE_H

#include <stdint.h>

struct err;
struct runtime;

/* Ensure that exactly one swap file of @bytes, a multiple of 1 MiB, is turned on. If @bytes is 0,
 * remove the swap file. Does nothing if no change is needed. After an error, the old file stays in
 * use:
 *
 *     ERR_UNSUPPORTED   the file system or the kernel does not support a swap file
 *     ERR_NOSPACE       less than 1 GiB of the disk would stay free
 *     ERR_BUSY          the old file's pages fit neither into memory nor into other swap
 */
int swap_file_set(const struct runtime *rt, int64_t bytes, struct err *err);

/* Delete the swap files that are not turned on, for example after a reboot. Turns nothing on or
 * off. */
void swap_file_sweep(const struct runtime *rt);

#endif
