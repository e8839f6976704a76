/* SPDX-License-Identifier: Apache-2.0 */
/*
 * cri_credentials - convert the CRI credentials of an image pull to a struct registry_login
 * (runtime/common/registry.h). Pure.
 */
#ifndef WHERRY_RUNTIME_CRI_IMAGE_CRI_CREDENTIALS_H
#define WHERRY_RUNTIME_CRI_IMAGE_CRI_CREDENTIALS_H

#include "runtime/cri/common/cri_message.h"

struct registry_login;

/* Fill *@ret_login from the first of these that @auth has: a user name and password, an identity
 * token, "auth" (USER:PASSWORD in base64), a registry token. The strings are allocated in @arena.
 * The login's password is NULL if @auth is NULL, is empty, or names a server other than @registry.
 * Returns ERR_INVALID if the credentials are malformed; the message never quotes @auth. */
int cri_credentials(struct arena *arena, const CRI(AuthConfig) *auth, const char *registry,
                    struct registry_login *ret_login, struct err *err);

#endif
