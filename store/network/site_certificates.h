/* SPDX-License-Identifier: Apache-2.0 */
/*
 * site_certificates - the TLS certificates of the sites that the cluster serves, and the settings
 * for ordering them.
 *
 * In the diagram, a key "seals" what is stored encrypted with it.
 *
 *     cluster key ─seals─► site key ─seals─► each certificate's key, and the issuer's secrets
 *
 * A new cluster key seals only the site key again. A backup has neither key in the clear, but an
 * admin who kept the site key can give it to a restore.
 */
#ifndef WHERRY_STORE_NETWORK_SITE_CERTIFICATES_H
#define WHERRY_STORE_NETWORK_SITE_CERTIFICATES_H

#include "store/model.h"

enum {
    CERTIFICATES_MAX = 10000,
    CERTIFICATE_PEM_MAX = 14000, /* bytes of chain and key: one command to HAProxy holds them */
    ISSUER_FILE_MAX = 64 << 10,  /* bytes of a hook, or of a CA's certificates */
    ISSUER_ADDRESSES_MAX = 4,
    ISSUER_WILDCARDS_MAX = 32,
};

struct acme_settings {
    char *url;      /* of the CA's directory; "": Let's Encrypt */
    char *ca;       /* PEM to trust for that URL; "": the system's */
    char *email;    /* where the CA may write to */
    char *profile;  /* that orders ask for; "": the CA's default */
    char *eab_id;   /* of an external account (RFC 8555, section 7.3.4) */
    char *resolver; /* IP address; "": the machine's */
    char *zone;     /* in which the nodes answer for DNS-01 */
    bool has_hook;  /* a script sets the records of DNS-01 */
    bool no_check;  /* order even if a name does not seem to point here */

    char *dns_provider FIELD(.since = 10); /* sets the records of DNS-01, instead of a script */
    char **wildcards FIELD(.since = 10);   /* "*.example.com": hosts below share its certificate */
    size_t wildcards_n;
} RECORD(acme_settings);

/* The settings and keys that all sites share. There is one row, with id 1, which is created with
 * the first site or setting. */
struct issuer {
    int64_t id;
    struct acme_settings acme;
    char *site_ca;         /* PEM. Not the nodes' CA, so no site can pass as a node */
    struct sealed key;     /* the site key; empty after a restore without it */
    struct sealed secrets; /* struct site_secrets; its generation is the site key's */
    char **addresses;      /* each is held by one serving node at a time */
    size_t addresses_n;
    int64_t era; /* counts the changes of the CA and of the site key; set by the store */
    int64_t created_index;
    int64_t modified_index;
} RECORD(issuer);

enum certificate_origin {
    ORIGIN_STAND_IN, /* by the site CA, until the real one is issued */
    ORIGIN_CLUSTER,  /* by the site CA */
    ORIGIN_ACME,
    ORIGIN_SECRET, /* the checked copy of a user's own */
} WORDS(certificate_origin);

/* The certificate that is served for one host, and the ACME order for its renewal. */
struct certificate {
    int64_t id;
    char *host; /* "shop.example.com", "*.example.com" */
    enum certificate_origin origin;
    char *source; /* which CA, or which version of a secret */
    char *chain;  /* PEM */
    struct sealed key;
    int64_t got_ms;
    int64_t until_ms;
    int64_t renew_ms; /* when it is due for renewal */

    struct sealed next_key; /* set while an order is under way */
    char *order_url;        /* once it is placed: the next leader goes on with it */
    char *thumbprint;       /* of HTTP-01: nodes answer TOKEN with TOKEN.THUMBPRINT */
    bool by_hook;           /* DNS-01 goes by the hook or the provider, not by the zone */
    char *txt;              /* of DNS-01: the record's value */

    char *problem;    /* why the last try failed */
    int64_t failures; /* refusals of the CA in a row */
    int64_t retry_ms; /* the CA is not contacted until then */
    int64_t created_index;
    int64_t modified_index;
} RECORD(certificate);

/* The next two changes fail with ERR_CONFLICT unless the row still has the modified_index that they
 * were planned from. That index is 0 for a new row. */

/* Changing the settings resets every back-off. Changing the CA or the site key also cancels the
 * orders under way. */
struct change_issuer_set {
    struct issuer issuer;
} RECORD(change_issuer_set);

struct change_certificate_set {
    struct certificate certificate;
    bool remove;
    int64_t era; /* of the issuer that it was planned with; ERR_CONFLICT if that is over */
} RECORD(change_certificate_set);

/* Get a new certificate now, whatever the dates and the back-off say. */
struct change_certificate_renew {
    char *host;
} RECORD(change_certificate_renew);

/* Forget the order that is under way. */
void certificate_drop_order(struct certificate *certificate);

/* Forget past failures. */
void certificate_drop_problem(struct certificate *certificate);

#endif
