/* SPDX-License-Identifier: Apache-2.0 */
/*
 * login_links - single-use login tickets that can be exchanged for a token within a few minutes.
 *
 * A login link ends up in a terminal's scrollback and a browser's history, so it contains a ticket
 * and not the token itself. Tickets live in the memory of the node that made them. The caller
 * supplies the time.
 */
#ifndef WHERRY_NODE_FRONTEND_UI_LOGIN_LINKS_H
#define WHERRY_NODE_FRONTEND_UI_LOGIN_LINKS_H

#include <stdint.h>

enum {
    LINK_MS = 300000, /* how long a ticket is valid */
    LINK_TICKET = 33, /* the size of a ticket in bytes, with the terminating 0 */
    LINKS_MAX = 32,   /* beyond this many tickets, a new ticket replaces the oldest */
};

struct login_links;

/* Return a new, empty set of tickets. */
struct login_links *login_links_new(void);

/* Wipe the tokens from memory and free @links, which may be NULL. */
void login_links_free(struct login_links *links);

/* Create a random ticket for @token, which is copied. */
void login_links_add(struct login_links *links, const char *token, int64_t now_ms,
                     char ret_ticket[LINK_TICKET]);

/* Invalidate @ticket and return its token, which the caller frees. Returns NULL if the ticket is
 * unknown or has expired. @links may be NULL. */
char *login_links_take(struct login_links *links, const char *ticket, int64_t now_ms);

#endif
