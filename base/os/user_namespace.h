/* SPDX-License-Identifier: Apache-2.0 */
/*
 * user_namespace - which user and group IDs this machine has. An unprivileged LXC container is a
 * user namespace with 65,536 of each, and its root cannot do what concerns the whole kernel.
 *
 * The answers are read from /proc at the first call, and then kept. Any thread.
 */
#ifndef WHERRY_BASE_OS_USER_NAMESPACE_H
#define WHERRY_BASE_OS_USER_NAMESPACE_H

#include <stdbool.h>
#include <stdint.h>

struct err;

enum {
    USER_NAMESPACE_IDS_MIN = 65536,  /* what images count on */
    USER_NAMESPACE_SPARE_ID = 65533, /* among those, one that distributions leave unused */
};

enum id_kind {
    ID_USER,
    ID_GROUP,
};

/* The name of an extended attribute that only the node should set. Root of a nested namespace
 * cannot use "trusted.", so overlayfs and Wherry use "user." there. */
#define NODE_XATTR(name) (user_namespace_is_nested() ? "user." name : "trusted." name)

/* Marks a directory of a layer that hides those below it. */
#define OVERLAY_OPAQUE NODE_XATTR("overlay.opaque")

/* True unless this process is in the kernel's initial user namespace. */
bool user_namespace_is_nested(void);

/* Return ERR_UNSUPPORTED, saying that @what cannot work here, if the namespace is nested. */
int user_namespace_refuse(const char *what, struct err *err);

/* How many IDs from 0 on exist both as users and as groups. */
uint32_t user_namespace_ids(void);

/* Return ERR_UNSUPPORTED unless @uid and @gid exist here. @subject begins the message, as in
 * "the file belongs to". */
int user_namespace_check_ids(int64_t uid, int64_t gid, const char *subject, struct err *err);

/* Return the ID map for a namespace below this nested one, whose root is USER_NAMESPACE_SPARE_ID
 * here. Its other IDs are the same as here, and it lacks that one. The caller frees the text. */
char *user_namespace_inner_map(enum id_kind kind);

/* Return how many IDs from 0 on the text of a uid_map or gid_map file has without a gap. Pure. */
uint32_t id_map_count(const char *map);

/* Return what user_namespace_inner_map() does, for the outer @map. The caller frees it. Pure. */
char *id_map_inner(const char *map);

#endif
