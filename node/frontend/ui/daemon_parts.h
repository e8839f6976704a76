/* SPDX-License-Identifier: Apache-2.0 */
/*
 * daemon_parts - what the daemon keeps for the web UI. Each is NULL until it is first used.
 */
#ifndef WHERRY_NODE_FRONTEND_UI_DAEMON_PARTS_H
#define WHERRY_NODE_FRONTEND_UI_DAEMON_PARTS_H

#include <stdbool.h>

struct page_parts {
    struct login_links *links;
    struct sampler *sampler;
    struct compose_upload *pasted; /* a list */
    const char *listen;            /* set by node/frontend/http while it listens there */
    bool tls;
    bool loopback;
};

#endif
