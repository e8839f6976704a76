/* SPDX-License-Identifier: Apache-2.0 */
/*
 * encryption - the cluster's setting for encrypting traffic between nodes (enum encryption in
 * store/model.h). Pure.
 *
 * With "auto", two nodes encrypt if both have WireGuard. With "on", all nodes encrypt. With "wan",
 * the nodes that do not share a link encrypt.
 */
#ifndef WHERRY_STORE_NETWORK_ENCRYPTION_H
#define WHERRY_STORE_NETWORK_ENCRYPTION_H

#include "store/model.h"

enum {
    ENCRYPTION_LEVEL = 10, /* the cluster feature level that the setting requires */
};

/* Parse "auto", "on", "wan" or "off". Fails with ERR_INVALID for anything else. */
int encryption_parse(const char *text, enum encryption *ret, struct err *err);

/* True if every node must be able to encrypt. */
static inline bool encryption_is_strict(enum encryption setting)
{
    return setting == ENCRYPTION_ON || setting == ENCRYPTION_WAN;
}

#endif
