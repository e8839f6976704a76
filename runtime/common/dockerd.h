/* SPDX-License-Identifier: Apache-2.0 */
/*
 * dockerd - find the Compose containers that this machine's own Docker runs or will start.
 *
 * They are read from Docker's data directory. Its API would start a socket-activated Docker, and
 * with it those very containers, and says nothing while Docker is stopped or stuck. The files are
 * not a documented interface, so whatever is not understood is skipped. Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_COMMON_DOCKERD_H
#define WHERRY_RUNTIME_COMMON_DOCKERD_H

#include <stddef.h>

/* Its strings have only characters that are safe in a shell command. */
struct dockerd_container {
    char name[256];
    char project[64], service[128];
    bool running; /* if not, Docker's next start runs it */
};

struct dockerd {
    struct dockerd_container *containers; /* sorted by name */
    size_t containers_n;
};

/* Fill @dockerd, which is left empty on a machine without Docker. @root goes before every path, and
 * is "" except in tests. */
void dockerd_init(struct dockerd *dockerd, const char *root);

/* Free what @dockerd holds. A zeroed one is fine. */
void dockerd_release(struct dockerd *dockerd);

#endif
