/* SPDX-License-Identifier: Apache-2.0 */
/*
 * volume_rights - which volumes a token may list and remove.
 *
 * A stack's volumes count against its quota even when nothing mounts them, so whoever may deploy
 * the stack may also remove those. That is no new power: a service of its own could delete their
 * files. Pure functions; any thread that owns the store.
 */
#ifndef WHERRY_NODE_SECURITY_AUTH_VOLUME_RIGHTS_H
#define WHERRY_NODE_SECURITY_AUTH_VOLUME_RIGHTS_H

#include "store/owner.h"

struct caller;
struct err;
struct volume_remove_request;

/* Return the owner of the volume @name, which may be a replica's volume or old data of one. If
 * @store is NULL, only such volumes have an owner. */
struct owner volume_rights_owner(struct store *store, const char *name);

/* Return true if @caller may know of a volume that belongs to @owner. */
bool volume_rights_sees(const struct caller *caller, const struct owner *owner);

/* Return ERR_NOTFOUND unless @caller may know of the volume @name. The error is the same whether or
 * not it exists. */
int volume_rights_check_read(struct store *store, const struct caller *caller, const char *name,
                             struct err *err);

/* Return an error unless @caller may remove the volume @name once nothing uses it. */
int volume_rights_check_remove(struct store *store, const struct caller *caller, const char *name,
                               struct err *err);

/* Like volume_rights_check_remove(), and also check the options of @request. */
int volume_rights_check_request(struct store *store, const struct caller *caller,
                                const struct volume_remove_request *request, struct err *err);

#endif
