/* SPDX-License-Identifier: Apache-2.0 */
/*
 * registry_login - registry credentials that a caller sends with a request. They are never stored.
 */
#ifndef WHERRY_BASE_CONTAINER_REGISTRY_LOGIN_H
#define WHERRY_BASE_CONTAINER_REGISTRY_LOGIN_H

#include "base/record/record.h"

struct registry_login {
    char *registry; /* "docker.io" */
    char *username;
    char *password FIELD(.secret = true);
} RECORD(registry_login);

#endif
