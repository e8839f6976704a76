/* SPDX-License-Identifier: Apache-2.0 */
/*
 * wanted_certs - lists the certificates that the routes need, and decides the next action ("chore")
 * for each.
 *
 * A "route" is a web address of a service. The "site CA" is the cluster's own CA for web sites. A
 * "shared wildcard" is a wildcard certificate that an admin has set up for all hosts below it.
 * Reads the store and nothing else.
 */
#ifndef WHERRY_NODE_NETWORK_ACME_WANTED_CERTS_H
#define WHERRY_NODE_NETWORK_ACME_WANTED_CERTS_H

#include "store/store.h"

/* A certificate that is needed. */
struct want {
    char *host;
    char *stack;
    enum certificate_origin origin;
    char *source;      /* which CA, or which version of a secret, it should come from */
    int64_t secret_id; /* with ORIGIN_SECRET, the id of the secret that holds the certificate */
} RECORD(want);

struct wants {
    struct want *list; /* sorted by host, with one entry for each host */
    size_t list_n;
} RECORD(wants);

/* Fill the zeroed @ret with all certificates that are needed. */
void wanted_certs_read(struct store *store, struct wants *ret);

/* Return the entry for @host in @wants, or NULL if there is none. */
const struct want *wanted_certs_find(const struct wants *wants, const char *host);

/* Return where the certificate of the https route @route should come from. Private names such as
 * "nas.lan", which Let's Encrypt cannot sign, are signed by the site CA instead. */
enum certificate_origin want_origin(const struct route_spec *route,
                                    const struct acme_settings *settings);

/* Return true if @name is a shared wildcard. */
bool want_is_shared(const struct acme_settings *settings, const char *name);

/* Return the name of the certificate for @route, which is either the route's host or a shared
 * wildcard. A host that has its own certificate keeps it until the wildcard certificate is issued.
 * The caller frees the name. */
char *want_name(struct store *store, const struct acme_settings *settings,
                const struct route_spec *route);

/* Return ERR_INVALID if the host of @route is a shared wildcard, but @route asks for a different
 * certificate. */
int want_check_shared(const struct acme_settings *settings, const struct route_spec *route,
                      struct err *err);

/* Return the value of certificate.source for a certificate that is copied from @secret. The caller
 * frees it. */
char *want_secret_source(const struct content *secret);

/* Return the time at which the certificate in @row becomes valid, or 0 if it has by @now_ms. */
int64_t want_future_start_ms(const struct certificate *row, int64_t now_ms);

enum chore {
    CHORE_NONE,
    /* have the site CA sign a temporary certificate, until the real one is issued */
    CHORE_STAND_IN,
    CHORE_SIGN,   /* have the site CA sign the real certificate */
    CHORE_COPY,   /* copy the user's certificate from its secret */
    CHORE_ORDER,  /* take the next step of the ACME order (order.h) */
    CHORE_ASK,    /* the certificate is fine, but the CA may be asked when to renew it */
    CHORE_SETTLE, /* forget an order or a problem that no longer matters */
    CHORE_REMOVE, /* delete a certificate that no route needs */
};

/* Return the chore that the stored certificate @row needs now. @row is zeroed if no certificate is
 * stored, and @want is NULL if no route uses its host. @generation is the generation of the site
 * key, which encrypts the certificates' keys. Sets *@ret_next_ms to the time at which the result
 * will change by itself, or to 0 for never. */
enum chore want_chore(const struct want *want, const struct certificate *row, int64_t generation,
                      int64_t now_ms, int64_t *ret_next_ms);

#endif
