/* SPDX-License-Identifier: Apache-2.0 */
/*
 * loop_device - a file as a block device. Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_DRBD_LOOP_DEVICE_H
#define WHERRY_RUNTIME_DRBD_LOOP_DEVICE_H

#include <stdint.h>

struct err;
struct stat;

struct loop_device {
    int fd; /* -1: none */
    char path[32];
};

/* Attach @file to a new loop device with direct I/O. Discards are disabled, because they would
 * release the file's reserved disk space. The device disappears when its last user closes it. */
int loop_device_open(const char *file, struct loop_device *ret, struct err *err);

/* Close our descriptor of the device. */
void loop_device_close(struct loop_device *loop);

#define cleanup_loop_device __attribute__((cleanup(loop_device_close)))

/* Return the size of the file that @st describes. If the file has grown and its loop device has not
 * been refreshed, return the device's smaller size. */
int64_t loop_device_usable_bytes(const struct stat *st);

/* Update the size of the loop device of @file after the file has grown. Does nothing if the file
 * has no loop device. */
int loop_device_refresh(const char *file, struct err *err);

#endif
