/* SPDX-License-Identifier: Apache-2.0 */
/*
 * certificate - the TLS certificates of the sites that the cluster serves, and the settings
 * for ordering them.
 *
 * In the diagram, a key "seals" what is stored encrypted with it.
 *
 *     cluster key ─seals─► site key ─seals─► each certificate's key, and the issuer's secrets
 *
 * When the cluster key is rotated, only the site key has to be encrypted again. A backup contains
 * neither key in the clear, but an admin who kept a copy of the site key can supply it for a
 * restore.
 */
#ifndef WHERRY_STORE_NETWORK_CERTIFICATE_H
#define WHERRY_STORE_NETWORK_CERTIFICATE_H

#include "store/model.h"

enum {
    CERTIFICATES_MAX = 10000,
    CERTIFICATE_PEM_MAX = 14000, /* bytes of chain and key: one command to HAProxy holds them */
    ISSUER_FILE_MAX = 64 << 10,  /* bytes of a DNS hook script, or of a CA's certificates */
    ISSUER_ADDRESSES_MAX = 4,
    ISSUER_WILDCARDS_MAX = 32,
};

struct acme_settings {
    char *url;      /* the URL of the CA's ACME directory; "": Let's Encrypt */
    char *ca;       /* PEM certificates to trust for @url; "": the system's */
    char *email;    /* the contact address that the CA gets */
    char *profile;  /* the ACME profile that orders ask for; "": the CA's default */
    char *eab_id;   /* the key ID of an external account (RFC 8555, section 7.3.4) */
    char *resolver; /* the IP address of the DNS resolver to use; "": the machine's */
    char *zone;     /* the DNS zone in which the nodes answer DNS-01 challenges */
    bool has_hook;  /* a script (the "hook") sets the DNS-01 records */
    bool no_check;  /* order even if a name does not seem to point here */

    /* The DNS provider that sets the DNS-01 records, instead of a script. */
    char *dns_provider FIELD(.since = 10);
    /* Names such as "*.example.com". All hosts below such a name share one certificate. */
    char **wildcards FIELD(.since = 10);
    size_t wildcards_n;
} RECORD(acme_settings);

/* The settings and keys that all sites share. There is one row, with id 1, which is created with
 * the first site or setting. */
struct issuer {
    int64_t id;
    struct acme_settings acme;
    /* The CA for sites, in PEM. It is not the nodes' CA, so no site can pass as a node. */
    char *site_ca;
    struct sealed key; /* the site key; empty after a restore that was not given the key */
    /* An encrypted struct site_secrets. Its generation is the generation of the site key. */
    struct sealed secrets;
    char **addresses; /* floating IP addresses; each is on one serving node at a time */
    size_t addresses_n;
    int64_t era; /* counts the changes of the CA and of the site key; set by the store */
    int64_t created_index;
    int64_t modified_index;
} RECORD(issuer);

enum certificate_origin {
    ORIGIN_STAND_IN, /* a temporary certificate from the site CA, until the real one is issued */
    ORIGIN_CLUSTER,  /* issued by the site CA */
    ORIGIN_ACME,
    ORIGIN_SECRET, /* a validated copy of a certificate that the user provided in a secret */
} WORDS(certificate_origin);

/* The certificate that is served for one host, and the ACME order for its renewal. */
struct certificate {
    int64_t id;
    char *host; /* "shop.example.com", "*.example.com" */
    enum certificate_origin origin;
    char *source; /* which CA, or which version of a secret */
    char *chain;  /* PEM */
    struct sealed key;
    int64_t got_ms;   /* when the certificate was obtained */
    int64_t until_ms; /* when it expires */
    int64_t renew_ms; /* when it is due for renewal */

    struct sealed next_key; /* set while an order is under way */
    char *order_url;        /* set once the order is placed, so that a new leader can continue it */
    char *thumbprint;       /* for HTTP-01: nodes answer TOKEN with TOKEN.THUMBPRINT */
    bool by_hook;           /* DNS-01 uses the hook or the DNS provider, not acme_settings.zone */
    char *txt;              /* for DNS-01: the value of the TXT record */

    char *problem;    /* why the last try failed */
    int64_t failures; /* how many times in a row the CA has refused */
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
    /* The issuer.era that this change was planned with. The change fails with ERR_CONFLICT if the
     * era has changed since. */
    int64_t era;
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
