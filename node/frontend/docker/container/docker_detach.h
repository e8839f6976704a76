/* SPDX-License-Identifier: Apache-2.0 */
/*
 * docker_detach - recognizes the keys with which a client detaches from a terminal and leaves it
 * running. Pure.
 */
#ifndef WHERRY_NODE_FRONTEND_DOCKER_CONTAINER_DOCKER_DETACH_H
#define WHERRY_NODE_FRONTEND_DOCKER_CONTAINER_DOCKER_DETACH_H

#include "base/base.h"

struct docker_detach {
    char keys[16]; /* the sequence, one byte for each key */
    size_t n;      /* its length */
    size_t typed;  /* how many of its keys have been typed and are held back */
};

/* Parse a key sequence such as "ctrl-a,d" into @ret. "" means ctrl-p, ctrl-q. Fails with
 * ERR_INVALID if @text is malformed. */
int docker_detach_parse(const char *text, struct docker_detach *ret, struct err *err);

/* Append @input to @out, up to the detach keys. Bytes that may begin the sequence are held back.
 * Returns true once the whole sequence has been typed. */
bool docker_detach_scan(struct docker_detach *d, const char *input, size_t len, struct buf *out);

#endif
