/* SPDX-License-Identifier: Apache-2.0 */
/*
 * rootfs - look into a container's root without being led out of it.
 *
 * What is in there is a stranger's: every path is resolved by openat2(RESOLVE_IN_ROOT), every size
 * is capped.
 */
#ifndef WHERRY_RUNTIME_BUNDLE_ROOTFS_H
#define WHERRY_RUNTIME_BUNDLE_ROOTFS_H

#include <jansson.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

struct err;

enum {
    ROOTFS_GROUPS_MAX = 1024, /* beside its own */
};

struct rootfs_user {
    uid_t uid;
    gid_t gid;
    gid_t groups[1 + ROOTFS_GROUPS_MAX]; /* gid, then those of its /etc/group */
    size_t groups_n;
    char home[256];
};

/* Resolve @user ("", "name", "uid", "user:group") by the passwd and group files below @root_fd.
 * ERR_NOTFOUND for a name that is not there. */
int rootfs_user(int root_fd, const char *user, struct rootfs_user *ret_user, struct err *err);

/* When a user gets the groups that the group file lists it in. */
enum rootfs_groups {
    ROOTFS_GROUPS_UNLESS_GIVEN, /* not with "user:group", as in Docker and rootfs_user() */
    ROOTFS_GROUPS_ALWAYS,
    ROOTFS_GROUPS_NEVER,
};

/* rootfs_user() with a choice of that. */
int rootfs_user_with(int root_fd, const char *user, enum rootfs_groups groups,
                     struct rootfs_user *ret_user, struct err *err);

/* Add @names (names of the group file below @root_fd, or numbers) to the groups of @user.
 * ERR_NOTFOUND for a name that is not there. */
int rootfs_groups(int root_fd, char *const *names, size_t n, struct rootfs_user *user,
                  struct err *err);

/* The "user" of an OCI process. The caller owns it. */
json_t *rootfs_user_json(const struct rootfs_user *user);

/* Add @gid to the groups of @user, a result of rootfs_user_json(), unless it is there. */
void rootfs_user_json_add_group(json_t *user, gid_t gid);

/* Write the name that the passwd file below @root_fd gives @uid to @out; the number when there is
 * none, or no file. */
void rootfs_user_name(int root_fd, int64_t uid, char *out, size_t size);

/* Make folder @path below @root_fd with its parents, where missing, owned by @uid and @gid, which
 * are ids of the container: @base more on this machine when it has a user namespace, else 0. */
int rootfs_mkdirs(int root_fd, const char *path, uid_t uid, gid_t gid, uint32_t base,
                  struct err *err);

/* Create the empty /.dockerenv and the link /etc/mtab where they are missing, as Docker does:
 * programs look for them. A container also starts without. @base is as above. */
void rootfs_add_markers(int root_fd, uint32_t base);

#endif
