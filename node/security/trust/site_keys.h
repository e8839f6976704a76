/* SPDX-License-Identifier: Apache-2.0 */
/*
 * site_keys - manages the "site key", which encrypts the private keys of HTTPS
 * certificates (store/network/certificate.h) and the credentials for obtaining certificates.
 *
 * Users keep the site key as text: "WHRS-" and 64 hexadecimal digits. Any thread that owns the
 * store.
 *
 * To "seal" or "close" is to encrypt, and to "unseal" or "open" is to decrypt. A "site" is a host
 * name that the cluster serves over HTTPS. The "issuer" is the row (a record in the cluster's
 * state) with the settings and keys for getting certificates.
 */
#ifndef WHERRY_NODE_SECURITY_TRUST_SITE_KEYS_H
#define WHERRY_NODE_SECURITY_TRUST_SITE_KEYS_H

#include "cluster/pki/seal.h"
#include "store/store.h"

/* The decrypted content of issuer.secrets. */
struct site_secrets {
    char *account_key FIELD(.secret = true);    /* the ACME account's key, as PEM */
    char *ca_key FIELD(.secret = true);         /* the key of the cluster's CA for sites, as PEM */
    struct bytes eab_key FIELD(.secret = true); /* for ACME External Account Binding */
    char *hook FIELD(.secret = true);           /* the user's script that sets DNS-01 records */
    /* The previous site key, which decrypts the certificates that were not replaced yet. */
    struct bytes key_before FIELD(.secret = true);
    struct pair *dns_credentials FIELD(.secret = true, .since = 10); /* of the DNS provider */
    size_t dns_credentials_n;
} RECORD(site_secrets);

/* The issuer's row, with its site key and secrets decrypted. */
struct site_keys {
    struct issuer issuer;
    struct seal_key key;
    struct site_secrets secrets;
};

/* Read the issuer into the zeroed @keys, and decrypt its site key and secrets. Returns ERR_NOTFOUND
 * if there is no site key yet, in which case @keys has only the settings. Release @keys even after
 * a failure. */
int site_keys_open(struct store *store, const struct seal_key *cluster_key, struct site_keys *keys,
                   struct err *err);

/* Encrypt keys->key and keys->secrets into keys->issuer. */
void site_keys_close(struct site_keys *keys, const struct seal_key *cluster_key);

/* Wipe and free what @keys holds. */
void site_keys_release(struct site_keys *keys);
#define cleanup_site_keys __attribute__((cleanup(site_keys_release)))

/* Encrypt the private key @pem of @host with the site key into @ret. */
void site_keys_seal(const struct site_keys *keys, const char *host, const char *pem,
                    struct sealed *ret);

/* Decrypt @sealed, the private key of @host, and append it to @out, which the caller wipes. */
int site_keys_unseal(const struct site_keys *keys, const char *host, const struct sealed *sealed,
                     struct buf *out, struct err *err);

/* Return the site key as text. The caller frees it. */
char *site_keys_text(const struct site_keys *keys);

/* Encrypt @text, the site key of the backup in @store, with the new cluster's @cluster_key into
 * @ret. Returns ERR_DENIED if @text is not that backup's site key. */
int site_keys_restore(struct store *store, const char *text, const struct seal_key *cluster_key,
                      struct sealed *ret, struct err *err);

#endif
