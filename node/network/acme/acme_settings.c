/* SPDX-License-Identifier: Apache-2.0 */
#include "node/network/acme/acme_settings.h"

#include "base/base.h"
#include "base/net/netip.h"
#include "base/text/base64.h"
#include "base/text/text_decode.h"
#include "cluster/pki/cert.h"
#include "node/network/acme/acme.h"
#include "node/network/acme/dns_credentials.h"
#include "node/network/acme/dns_provider.h"
#include "node/network/acme/wanted_certs.h"
#include "node/network/dns/records.h"
#include "store/network/route.h"

#include <ctype.h>
#include <openssl/x509.h>

enum {
    WORD_MAX = 500,
    MAC_KEY_MIN = 16,
};

static int put(char **field, const char *value)
{
    free(*field);
    *field = *value ? str_copy(value) : NULL;
    return 0;
}

static int put_url(struct acme_settings *s, const char *value, struct err *err)
{
    if (str_equal(value, "letsencrypt") || str_equal(value, ACME_LETS_ENCRYPT))
        value = "";
    else if (str_equal(value, "letsencrypt-staging"))
        value = ACME_STAGING;
    if (*value && (!str_starts(value, "https://") || strchr(value, '@')))
        return err_set(
            err, ERR_INVALID,
            "expected the https URL of an ACME directory, 'letsencrypt' or 'letsencrypt-staging'");
    /* These belong to one CA. A request sets them again after the URL. */
    if (!str_equal(str_or_empty(s->url), value)) {
        put(&s->ca, "");
        put(&s->eab_id, "");
        put(&s->profile, "");
    }
    return put(&s->url, value);
}

static int put_email(struct acme_settings *s, const char *value, struct err *err)
{
    const char *at = strchr(value, '@');
    if (*value && (!at || at == value || !strchr(at, '.') || strpbrk(value, ",?<>:")))
        return err_set(err, ERR_INVALID, "expected one email address, such as ops@example.org");
    return put(&s->email, value);
}

static int put_binding(struct site_keys *keys, const char *value, struct err *err)
{
    cleanup_secret struct buf key = BUF_INIT;
    const char *colon = strrchr(value, ':');
    if (*value &&
        (!colon || colon == value || !base64_decode(colon + 1, &key) || key.len < MAC_KEY_MIN))
        return err_set(err, ERR_INVALID,
                       "expected ID:KEY, with the key in base64 as provided by the CA");
    cleanup_free char *id = str_printf("%.*s", colon ? (int)(colon - value) : 0, value);
    bytes_set(&keys->secrets.eab_key, key.data, key.len);
    return put(&keys->issuer.acme.eab_id, id);
}

static int put_zone(struct acme_settings *s, const char *value, struct err *err)
{
    cleanup_free char *name = NULL;
    if (*value && (record_check_name(value, &name, err) < 0 || *name == '*' || !strchr(name, '.')))
        return err_set(err, ERR_INVALID,
                       "expected a dedicated domain name, such as acme.example.org");
    return put(&s->zone, str_or_empty(name));
}

/* One provider's credentials are not sent to another. A request sets them again afterwards. */
static int put_provider(struct site_keys *keys, const char *value, struct err *err)
{
    cleanup_free char *name = str_copy(value);
    for (char *c = name; *c; c++)
        *c = (char)tolower((unsigned char)*c);
    if (str_equal(name, "none"))
        *name = '\0';
    if (!str_equal(str_or_empty(keys->issuer.acme.dns_provider), name))
        dns_credentials_read("", &keys->secrets, err);
    return put(&keys->issuer.acme.dns_provider, name);
}

static int put_wildcards(struct acme_settings *s, const char *value, struct err *err)
{
    cleanup_free char *copy = str_copy(str_equal(value, "none") ? "" : value);
    while (s->wildcards_n > 0)
        free(s->wildcards[--s->wildcards_n]);
    free(steal(&s->wildcards));
    for (char *rest = copy; rest;) {
        const char *given = strsep(&rest, ", ");
        cleanup_free char *name = NULL;
        if (!*given)
            continue;
        if (record_check_name(given, &name, err) < 0 || !str_starts(name, "*.") ||
            route_validate(&(struct route_spec){.host = name, .port = 1}, err) < 0)
            return err_set(err, ERR_INVALID,
                           "expected a name such as '*.example.com', not '%.100s'", given);
        if (s->wildcards_n == ISSUER_WILDCARDS_MAX)
            return err_set(err, ERR_INVALID, "too many names (limit %d)", ISSUER_WILDCARDS_MAX);
        LIST_ADD(s->wildcards) = steal(&name);
    }
    return 0;
}

static int put_word(struct site_keys *keys, const char *name, const char *value, struct err *err)
{
    struct acme_settings *s = &keys->issuer.acme;
    struct in6_addr address;
    for (size_t i = 0; value[i]; i++)
        if (value[i] <= ' ' || value[i] > '~' || i == WORD_MAX)
            return err_set(err, ERR_INVALID, "expected at most %d ASCII characters, without spaces",
                           WORD_MAX);
    if (str_equal(name, "acme"))
        return put_url(s, value, err);
    if (str_equal(name, "email"))
        return put_email(s, value, err);
    if (str_equal(name, "acme-profile"))
        return put(&s->profile, value);
    if (str_equal(name, "eab"))
        return put_binding(keys, value, err);
    if (str_equal(name, "dns-zone"))
        return put_zone(s, value, err);
    if (str_equal(name, "dns-provider"))
        return put_provider(keys, value, err);
    if (str_equal(name, "dns-resolver"))
        return *value && !netip_parse(value, &address)
                   ? err_set(err, ERR_INVALID, "expected an IP address without a port")
                   : put(&s->resolver, value);
    if (!str_equal(name, "dns-check"))
        return err_set(err, ERR_INVALID, "no such setting");
    if (*value && !str_equal(value, "on") && !str_equal(value, "off"))
        return err_set(err, ERR_INVALID, "expected 'on' or 'off'");
    s->no_check = str_equal(value, "off");
    return 0;
}

static int put_ca(struct acme_settings *s, const char *pem, struct err *err)
{
    X509 *cert = NULL;
    if (strstr(pem, "PRIVATE KEY") || (*pem && cert_from_pem(pem, &cert, err) < 0))
        return err_set(err, ERR_INVALID,
                       "expected a file with PEM certificates and no private key");
    X509_free(cert);
    return put(&s->ca, pem);
}

static int put_file(struct site_keys *keys, bool is_hook, const char *value, struct err *err)
{
    cleanup_secret struct buf plain = BUF_INIT;
    if (strlen(value) > ISSUER_FILE_MAX)
        return err_set(err, ERR_TOOBIG, "the file is too large (limit %d bytes)", ISSUER_FILE_MAX);
    text_decode(value, strlen(value), &plain);
    const char *text = str_or_empty(plain.data);
    if (!is_hook)
        return put_ca(&keys->issuer.acme, text, err);
    if (*text && !str_starts(text, "#!"))
        return err_set(err, ERR_INVALID,
                       "expected a script that starts with a line such as #!/bin/sh");
    keys->issuer.acme.has_hook = *text;
    return put(&keys->secrets.hook, text);
}

static int put_any(struct site_keys *keys, const char *name, const char *value, struct err *err)
{
    bool is_hook = str_equal(name, "dns-hook");
    if (is_hook || str_equal(name, "acme-ca"))
        return put_file(keys, is_hook, value, err);
    if (str_equal(name, "wildcard"))
        return put_wildcards(&keys->issuer.acme, value, err);
    if (!str_equal(name, "dns-credentials"))
        return put_word(keys, name, value, err);
    if (strlen(value) > ISSUER_FILE_MAX)
        return err_set(err, ERR_TOOBIG, "the file is too large (limit %d bytes)", ISSUER_FILE_MAX);
    return dns_credentials_read(value, &keys->secrets, err);
}

int acme_settings_put(struct site_keys *keys, const char *name, const char *value, struct err *err)
{
    return put_any(keys, name, value, err) < 0 ? err_wrap(err, "--%.30s", name) : 0;
}

int acme_settings_check(const struct site_keys *keys, struct err *err)
{
    const struct acme_settings *s = &keys->issuer.acme;
    if (s->dns_provider && s->has_hook)
        return err_set(err, ERR_INVALID,
                       "--dns-provider and --dns-hook cannot be combined; reset one with an empty "
                       "value");
    if (!s->dns_provider && keys->secrets.dns_credentials_n > 0)
        return err_set(err, ERR_INVALID, "--dns-credentials requires --dns-provider");
    if (dns_provider_check(keys, err) < 0)
        return err_wrap(err, "--dns-provider %.40s", s->dns_provider);
    for (size_t i = 0; i < s->wildcards_n && !s->zone && !dns_provider_or_hook(s); i++)
        if (want_origin(&(struct route_spec){.host = s->wildcards[i]}, s) == ORIGIN_ACME)
            return err_set(err, ERR_INVALID,
                           "--wildcard %.100s requires DNS-01: set --dns-provider, --dns-zone or "
                           "--dns-hook",
                           s->wildcards[i]);
    return 0;
}
