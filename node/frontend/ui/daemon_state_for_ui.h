/* SPDX-License-Identifier: Apache-2.0 */
/*
 * daemon_state_for_ui - what the daemon keeps for the web UI. Each pointer is NULL until it is
 * first used.
 */
#ifndef WHERRY_NODE_FRONTEND_UI_DAEMON_STATE_FOR_UI_H
#define WHERRY_NODE_FRONTEND_UI_DAEMON_STATE_FOR_UI_H

struct page_parts {
    struct login_links *links;     /* single-use login tickets (login_links.h) */
    struct compose_upload *pasted; /* linked list of jobs for uploaded Compose files */
    const char *listen;            /* the HTTP server's address, while it listens */
    bool tls;                      /* that server uses TLS */
    bool loopback;                 /* only this machine can reach that server */
};

#endif
