/* SPDX-License-Identifier: Apache-2.0 */
/*
 * wanted_certs - which certificates the routes ask for, and what is to be done about each.
 *
 * Reads the store and nothing else.
 */
#ifndef WHERRY_NODE_NETWORK_ACME_WANTED_CERTS_H
#define WHERRY_NODE_NETWORK_ACME_WANTED_CERTS_H

#include "store/store.h"

struct want {
    char *host;
    char *stack;
    enum certificate_origin origin;
    char *source;      /* what certificate.source is to be */
    int64_t secret_id; /* of ORIGIN_SECRET: the content's row */
} RECORD(want);

struct wants {
    struct want *list; /* sorted by host, each once */
    size_t list_n;
} RECORD(wants);

/* Read them into the zeroed @ret. */
void wanted_certs_read(struct store *store, struct wants *ret);

/* That of @host, or NULL. */
const struct want *wanted_certs_find(const struct wants *wants, const char *host);

/* Where the certificate of @route, which has https, comes from. Let's Encrypt is not asked for a
 * name that it cannot sign, such as "nas.lan": the site CA signs that. */
enum certificate_origin want_origin(const struct route_spec *route,
                                    const struct acme_settings *settings);

/* True if @name is a wildcard whose certificate the hosts below it share. */
bool want_is_shared(const struct acme_settings *settings, const char *name);

/* The name of the certificate for @route: its host, or a shared wildcard. A host keeps one that it
 * has until the wildcard's is issued. The caller frees it. */
char *want_name(struct store *store, const struct acme_settings *settings,
                const struct route_spec *route);

/* ERR_INVALID if @route brings its own certificate for a shared wildcard. */
int want_check_shared(const struct acme_settings *settings, const struct route_spec *route,
                      struct err *err);

/* certificate.source of a copy of @secret. The caller frees it. */
char *want_secret_source(const struct content *secret);

enum chore {
    CHORE_NONE,
    CHORE_STAND_IN, /* sign one to serve meanwhile */
    CHORE_SIGN,     /* … or for good */
    CHORE_COPY,     /* take it from its secret */
    CHORE_ORDER,    /* the next step of order.h */
    CHORE_ASK,      /* all is well: the CA may be asked when to renew */
    CHORE_SETTLE,   /* forget an order or a problem that no longer matters */
    CHORE_REMOVE,
};

/* What @row (zeroed: there is none) needs now. @want NULL: no route has its host. @generation is
 * the site key's. *@ret_next_ms: when the answer changes by itself; 0: never. */
enum chore want_chore(const struct want *want, const struct certificate *row, int64_t generation,
                      int64_t now_ms, int64_t *ret_next_ms);

#endif
