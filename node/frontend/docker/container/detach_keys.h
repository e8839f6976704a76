/* SPDX-License-Identifier: Apache-2.0 */
/*
 * detach_keys - recognizes the keys with which a client detaches from a terminal and leaves it
 * running. Pure.
 */
#ifndef WHERRY_NODE_FRONTEND_DOCKER_CONTAINER_DETACH_KEYS_H
#define WHERRY_NODE_FRONTEND_DOCKER_CONTAINER_DETACH_KEYS_H

#include "base/base.h"

struct docker_detach {
    char keys[16];
    size_t n;
    size_t typed; /* of them, and held back */
};

/* Read "ctrl-a,d"; "" is ctrl-p, ctrl-q. ERR_INVALID. */
int docker_detach_parse(const char *text, struct docker_detach *ret, struct err *err);

/* Append @input to @out, up to the keys. True: they were typed. */
bool docker_detach_scan(struct docker_detach *d, const char *input, size_t len, struct buf *out);

#endif
