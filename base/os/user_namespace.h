/* SPDX-License-Identifier: Apache-2.0 */
/*
 * user_namespace - which user and group IDs this machine has. An unprivileged LXC container is a
 * user namespace with 65,536 IDs of each kind, and its root user cannot do anything that affects
 * the whole kernel. Any user namespace other than the kernel's initial one is called "nested" here.
 *
 * The answers are read from /proc at the first call, and then kept. Any thread.
 */
#ifndef WHERRY_BASE_OS_USER_NAMESPACE_H
#define WHERRY_BASE_OS_USER_NAMESPACE_H

#include <stdint.h>

struct err;

enum {
    USER_NAMESPACE_IDS_MIN = 65536,  /* how many IDs container images expect to exist */
    USER_NAMESPACE_SPARE_ID = 65533, /* an ID in that range that distributions leave unused */
};

enum id_kind {
    ID_USER,
    ID_GROUP,
};

/* The name of an extended attribute that only the node should set. Root of a nested namespace
 * cannot use "trusted.", so overlayfs and Wherry use "user." there. */
#define NODE_XATTR(name) (user_namespace_is_nested() ? "user." name : "trusted." name)

/* The extended attribute that makes a layer's directory hide the same directory of lower layers. */
#define OVERLAY_OPAQUE NODE_XATTR("overlay.opaque")

/* True unless this process is in the kernel's initial user namespace. */
bool user_namespace_is_nested(void);

/* Return ERR_UNSUPPORTED, saying that @what cannot work here, if the namespace is nested. */
int user_namespace_refuse(const char *what, struct err *err);

/* Return how many consecutive IDs, starting at 0, exist both as user IDs and as group IDs. */
uint32_t user_namespace_ids(void);

/* Return ERR_UNSUPPORTED unless @uid and @gid exist here. @subject begins the message, as in
 * "the file belongs to". */
int user_namespace_check_ids(int64_t uid, int64_t gid, const char *subject, struct err *err);

/* Return the uid_map or gid_map text for a child of this nested namespace. The child's root maps to
 * USER_NAMESPACE_SPARE_ID, and that ID itself does not exist in the child. Every other ID maps to
 * itself. The caller frees the text. */
char *user_namespace_inner_map(enum id_kind kind);

/* Return how many consecutive IDs, starting at 0, are mapped by @map, the text of a uid_map or
 * gid_map file. Pure. */
uint32_t id_map_count(const char *map);

/* Like user_namespace_inner_map(), but for a parent namespace that has the ID map @map. The caller
 * frees the text. Pure. */
char *id_map_inner(const char *map);

#endif
