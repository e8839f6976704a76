/* SPDX-License-Identifier: Apache-2.0 */
/*
 * volume_replace - check that a volume's files can be replaced, and replace them if no task has to
 * be stopped.
 *
 * If tasks have to be stopped, the cluster replaces the files in a restore instead
 * (store/offsite/offsite.h). Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_VOLUME_VOLUME_REPLACE_H
#define WHERRY_RUNTIME_VOLUME_VOLUME_REPLACE_H

#include <stdint.h>

struct err;
struct runtime;

/* Return how many more bytes of data the disk of the volumes may take. That is negative if the disk
 * is too full already. */
int64_t volume_room(const struct runtime *rt);

/* Give the directory @path the owner and mode of the directory @like, if that exists. */
int volume_take_owner(const char *path, const char *like, struct err *err);

/* Fail with ERR_NOSPACE unless the disk of the volumes has room for @bytes more. */
int volume_check_room(const struct runtime *rt, int64_t bytes, struct err *err);

/* Fail with ERR_EXISTS if volume @name has files. */
int volume_check_empty(const struct runtime *rt, const char *name, struct err *err);

/* Fail with ERR_CONFLICT if a container mounts volume @name, even one that does not run. */
int volume_check_unmounted(struct runtime *rt, const char *name, struct err *err);

/* Fail with ERR_CONFLICT if a running container mounts volume @name, or the @directory that has its
 * files, which may be NULL. With @allows_tasks, the containers of services' tasks are ignored, and
 * only standalone containers count. */
int volume_check_idle(struct runtime *rt, const char *name, const char *directory,
                      bool allows_tasks, struct err *err);

/* Put files into the empty directory @path, durably. */
typedef int (*volume_fill_cb)(struct runtime *rt, const void *arg, const char *path,
                              struct err *err);

/* Let @fill prepare new files beside volume @name, and then swap them with the volume's files in
 * one step. The old files are kept (old_data.h) with this @reason. A missing volume is created. */
int volume_replace(struct runtime *rt, const char *name, const char *reason, volume_fill_cb fill,
                   const void *arg, struct err *err);

#endif
