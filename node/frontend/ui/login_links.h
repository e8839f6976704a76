/* SPDX-License-Identifier: Apache-2.0 */
/*
 * login_links - single-use login tickets that can be exchanged for a token within a few minutes.
 *
 * A link ends up in a terminal's scrollback and a browser's history, so it must not hold the token
 * itself. Tickets live in the memory of the node that made them. The caller supplies the time.
 */
#ifndef WHERRY_NODE_FRONTEND_UI_LOGIN_LINKS_H
#define WHERRY_NODE_FRONTEND_UI_LOGIN_LINKS_H

#include <stdint.h>

enum {
    LINK_MS = 300000,
    LINK_TICKET = 33, /* bytes, with the terminating 0 */
    LINKS_MAX = 32,   /* a further one replaces the oldest */
};

struct login_links;

/* An empty set. */
struct login_links *login_links_new(void);

/* Wipe and free it. NULL is fine. */
void login_links_free(struct login_links *links);

/* Create a random ticket for @token, which is copied. */
void login_links_add(struct login_links *links, const char *token, int64_t now_ms,
                     char ret_ticket[LINK_TICKET]);

/* Use @ticket up: its token, which the caller frees, or NULL. @links may be NULL. */
char *login_links_take(struct login_links *links, const char *ticket, int64_t now_ms);

#endif
