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

/* Attach @file with direct I/O. Discards are refused, since they would give its reserved space
 * back. The device goes when its last user closes it. */
int loop_device_open(const char *file, struct loop_device *ret, struct err *err);

/* Close our descriptor of the device. */
void loop_device_close(struct loop_device *loop);

#define cleanup_loop_device __attribute__((cleanup(loop_device_close)))

/* Return the size of the file @st, or that of its device if that has not been told of its growth.
 */
int64_t loop_device_usable_bytes(const struct stat *st);

/* Tell the device of @file, if it has one, that it has grown. */
int loop_device_refresh(const char *file, struct err *err);

#endif
