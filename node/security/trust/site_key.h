/* SPDX-License-Identifier: Apache-2.0 */
/*
 * site_key - the key that seals the private keys of sites (store/network/site_certificates.h), and
 * what it opens.
 *
 * People keep it as text: "WHRS-" and 64 hexadecimal digits. Any thread that owns the store.
 *
 * To "seal" is to encrypt, and to "open" is to decrypt. A "site" is a host name that the cluster
 * serves over HTTPS. The "issuer" is the row with the settings and keys for getting certificates.
 */
#ifndef WHERRY_NODE_SECURITY_TRUST_SITE_KEY_H
#define WHERRY_NODE_SECURITY_TRUST_SITE_KEY_H

#include "cluster/pki/seal.h"
#include "store/store.h"

/* issuer.secrets in the clear. */
struct site_secrets {
    char *account_key FIELD(.secret = true); /* of the ACME account, PEM */
    char *ca_key FIELD(.secret = true);      /* of the site CA, PEM */
    struct bytes eab_key FIELD(.secret = true);
    char *hook FIELD(.secret = true);
    struct bytes key_before FIELD(.secret = true); /* opens certificates not yet replaced */
    struct pair *dns_credentials FIELD(.secret = true, .since = 10); /* of the DNS provider */
    size_t dns_credentials_n;
} RECORD(site_secrets);

/* The issuer's row, opened. */
struct site_keys {
    struct issuer issuer;
    struct seal_key key;
    struct site_secrets secrets;
};

/* Read and open the issuer into the zeroed @keys. ERR_NOTFOUND: there is no site key yet, and
 * @keys has only the settings. Release it after a failure too. */
int site_keys_open(struct store *store, const struct seal_key *cluster_key, struct site_keys *keys,
                   struct err *err);

/* Seal the key and the secrets into keys->issuer. */
void site_keys_close(struct site_keys *keys, const struct seal_key *cluster_key);

/* Wipe and free. */
void site_keys_release(struct site_keys *keys);
#define cleanup_site_keys __attribute__((cleanup(site_keys_release)))

/* Seal the private key @pem of @host into @ret. */
void site_keys_seal(const struct site_keys *keys, const char *host, const char *pem,
                    struct sealed *ret);

/* Append the private key of @host to @out, which the caller wipes. */
int site_keys_unseal(const struct site_keys *keys, const char *host, const struct sealed *sealed,
                     struct buf *out, struct err *err);

/* The site key as text. The caller frees it. */
char *site_key_text(const struct site_keys *keys);

/* Encrypt @text, the site key of the backup in @store, with a new cluster's key. ERR_DENIED: @text
 * is not that backup's site key. */
int site_key_restore(struct store *store, const char *text, const struct seal_key *cluster_key,
                     struct sealed *ret, struct err *err);

#endif
