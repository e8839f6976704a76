/* SPDX-License-Identifier: Apache-2.0 */
#include "node/security/trust/site_keys.h"

#include "base/base.h"
#include "base/digest.h"
#include "node/security/trust/sealing.h"

#include <ctype.h>

#define PREFIX "WHRS-"

static int open_secrets(struct site_keys *keys, struct err *err)
{
    cleanup_secret struct buf plain = BUF_INIT;
    keys->key.generation = keys->issuer.secrets.generation;
    int rv = seal_open(&keys->key, "site secrets", "", &keys->issuer.secrets, &plain, err);
    if (rv < 0)
        return rv;
    return record_decode(&site_secrets_type, plain.data, plain.len, false, &keys->secrets, err);
}

static void seal_site_key(const struct site_keys *keys, const struct seal_key *cluster_key,
                          struct sealed *ret)
{
    sealing_close(cluster_key, SEALED_SITE_KEY, "", keys->key.bytes, SEAL_KEY_BYTES, ret);
}

int site_keys_open(struct store *store, const struct seal_key *cluster_key, struct site_keys *keys,
                   struct err *err)
{
    cleanup_secret struct buf plain = BUF_INIT;
    if (store_get(store, TABLE_ISSUER, 1, &keys->issuer) < 0 || keys->issuer.key.data.len == 0)
        return err_set(err, ERR_NOTFOUND, "the cluster has no HTTPS sites yet");
    if (sealing_open(cluster_key, SEALED_SITE_KEY, "", &keys->issuer.key, &plain, err) < 0 ||
        plain.len != SEAL_KEY_BYTES)
        return err_set(err, ERR_DENIED,
                       "cannot decrypt the site key (for HTTPS certificates) with the cluster key");
    memcpy(keys->key.bytes, plain.data, SEAL_KEY_BYTES);
    return open_secrets(keys, err);
}

void site_keys_close(struct site_keys *keys, const struct seal_key *cluster_key)
{
    cleanup_secret struct buf plain = BUF_INIT;
    record_encode(&site_secrets_type, &keys->secrets, &plain);
    seal_close(&keys->key, "site secrets", "", plain.data, plain.len, &keys->issuer.secrets);
    seal_site_key(keys, cluster_key, &keys->issuer.key);
}

void site_keys_release(struct site_keys *keys)
{
    struct site_secrets *s = &keys->secrets;
    char *texts[] = {s->account_key, s->ca_key, s->hook};
    struct bytes raw[] = {s->eab_key, s->key_before};
    for (size_t i = 0; i < ARRAY_SIZE(texts); i++)
        if (texts[i])
            explicit_bzero(texts[i], strlen(texts[i]));
    for (size_t i = 0; i < ARRAY_SIZE(raw); i++)
        if (raw[i].data)
            explicit_bzero(raw[i].data, raw[i].len);
    record_release(&site_secrets_type, s);
    record_release(&issuer_type, &keys->issuer);
    seal_key_wipe(&keys->key);
}

void site_keys_seal(const struct site_keys *keys, const char *host, const char *pem,
                    struct sealed *ret)
{
    seal_close(&keys->key, "site", host, pem, strlen(pem), ret);
}

int site_keys_unseal(const struct site_keys *keys, const char *host, const struct sealed *sealed,
                     struct buf *out, struct err *err)
{
    struct seal_key key = keys->key;
    if (sealed->generation != key.generation && keys->secrets.key_before.len == SEAL_KEY_BYTES) {
        key.generation--;
        memcpy(key.bytes, keys->secrets.key_before.data, SEAL_KEY_BYTES);
    }
    int rv = seal_open(&key, "site", host, sealed, out, err);
    seal_key_wipe(&key);
    return rv;
}

char *site_keys_text(const struct site_keys *keys)
{
    char *text = str_printf(PREFIX "%*s", 2 * SEAL_KEY_BYTES, "");
    hex_encode(keys->key.bytes, SEAL_KEY_BYTES, text + strlen(PREFIX));
    return text;
}

/* The text is a file's, with whatever an editor put around the key. */
static bool parse_key(const char *text, struct seal_key *key)
{
    cleanup_secret struct buf hex = BUF_INIT;
    const char *at = strcasestr(text, PREFIX);
    for (at = at ? at + strlen(PREFIX) : ""; isxdigit((unsigned char)*at); at++)
        buf_putc(&hex, (char)tolower(*at));
    return hex_decode(str_or_empty(hex.data), key->bytes, SEAL_KEY_BYTES);
}

int site_keys_restore(struct store *store, const char *text, const struct seal_key *cluster_key,
                      struct sealed *ret, struct err *err)
{
    cleanup_site_keys struct site_keys keys = {0};
    if (!parse_key(text, &keys.key))
        return err_set(err, ERR_INVALID,
                       "invalid site key: expected " PREFIX
                       " and 64 digits, as printed by 'wherry ingress key'");
    if (store_get(store, TABLE_ISSUER, 1, &keys.issuer) < 0 || open_secrets(&keys, err) < 0)
        return err_set(
            err, ERR_DENIED,
            "this site key does not match the backup; omit --site-key to order new certificates");
    seal_site_key(&keys, cluster_key, ret);
    return 0;
}
