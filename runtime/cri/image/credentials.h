/* SPDX-License-Identifier: Apache-2.0 */
/*
 * credentials - convert the credentials of a pull to the runtime core's form
 * (runtime/common/registry.h). Pure.
 */
#ifndef WHERRY_RUNTIME_CRI_IMAGE_CREDENTIALS_H
#define WHERRY_RUNTIME_CRI_IMAGE_CREDENTIALS_H

#include "runtime/cri/common/message.h"

struct registry_login;

/* Fill *@ret_login, with strings in @arena, from the first of these that @auth has: a user name and
 * password, an identity token, "auth" (USER:PASSWORD in base64), a registry token. Its password is
 * NULL if @auth is NULL or empty, or names another server than @registry. ERR_INVALID; the message
 * never quotes @auth. */
int cri_credentials(struct arena *arena, const CRI(AuthConfig) *auth, const char *registry,
                    struct registry_login *ret_login, struct err *err);

#endif
