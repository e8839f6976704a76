/* SPDX-License-Identifier: Apache-2.0 */
#include "node/frontend/web/server_name.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/log.h"
#include "base/net/netip.h"
#include "base/text/text_file.h"
#include "cluster/pki/cert.h"
#include "cluster/pki/identity.h"
#include "node/common/daemon.h"
#include "node/frontend/http/http.h"
#include "node/security/trust/daemon_state_for_keys.h"
#include "node/security/trust/keys.h"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <unistd.h>

enum {
    LOOK_MS = 1000, /* for a newer certificate, and only when a client connects */
    PEM_MAX = 256 << 10,
    NAME_LENGTH_MAX = 253,
};

struct site {
    struct daemon *daemon;
    char *listen;
    char **names;
    size_t names_n;
    SSL_CTX *tls;
    char *chain; /* that @tls shows */
    int64_t next_look_ms;
    bool warned;
    bool members_only;
};

/* --- names --------------------------------------------------------------------------------- */

static bool is_listed(const struct site *site, const char *name)
{
    for (size_t i = 0; i < site->names_n; i++)
        if (strcasecmp(site->names[i], name) == 0)
            return true;
    return false;
}

bool server_name_has_name(const struct site *site, const char *name)
{
    return is_listed(site, name) ||
           (site->tls && *name != '.' &&
            X509_check_host(SSL_CTX_get0_certificate(site->tls), name, 0, 0, NULL) == 1);
}

/* False: it is neither a name nor an address. */
static bool add_name(struct site *site, const char *name)
{
    struct in6_addr address;
    size_t n = strspn(name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-._");
    if ((n == 0 || n > NAME_LENGTH_MAX || name[n]) && !netip_parse(name, &address))
        return false;
    if (!is_listed(site, name)) {
        LIST_ADD(site->names) = str_copy(name);
    }
    return true;
}

static void add_address(struct site *site, const char *with_port)
{
    cleanup_free char *host = http_host_of(str_or_empty(with_port));
    if (!str_equal(host, "0.0.0.0") && !str_equal(host, "::"))
        add_name(site, host);
}

static void add_own_names(struct site *site)
{
    /* Nobody on the internet can own a name below these. */
    static const char *const domains[] = {"", ".local", ".lan", ".home.arpa", ".internal"};
    char host[NAME_LENGTH_MAX + 1] = "";
    gethostname(host, sizeof(host) - 1);
    add_name(site, str_or_empty(site->daemon->name));
    add_name(site, host);
    for (size_t i = 0; *host && i < ARRAY_SIZE(domains); i++) {
        cleanup_free char *name = str_printf("%.*s%s", (int)strcspn(host, "."), host, domains[i]);
        add_name(site, name);
    }
    add_name(site, "localhost");
    add_name(site, "127.0.0.1");
}

/* In a certificate of the cluster's CA, "n7" says that its holder is node 7. */
static bool is_node_id(const char *name)
{
    return (*name == 'n' || *name == 'N') && name[1 + strspn(name + 1, "0123456789")] == '\0';
}

/* All names, as OpenSSL takes them for subjectAltName. */
static char *list_names(struct site *site)
{
    struct buf list = BUF_INIT;
    struct in6_addr address;
    add_address(site, site->listen);
    add_address(site, site->daemon->listen);
    add_address(site, site->daemon->address);
    add_address(site, site->daemon->listen6);
    add_address(site, site->daemon->address6);
    buf_printf(&list, "DNS:wherry,DNS:n%" PRId64, identity_node_id(site->daemon->identity));
    for (size_t i = 0; i < site->names_n; i++) {
        const char *name = site->names[i];
        if (!is_node_id(name))
            buf_printf(&list, ",%s:%s", netip_parse(name, &address) ? "IP" : "DNS", name);
    }
    return buf_take(&list);
}

/* --- the certificate ----------------------------------------------------------------------- */

/* Returns what is wrong, or NULL. */
static const char *load(SSL_CTX *tls, const char *chain, const char *key_pem)
{
    static char no_phrase[] = ""; /* or OpenSSL asks at the terminal */
    BIO *certs = BIO_new_mem_buf(chain, -1), *keys = BIO_new_mem_buf(key_pem, -1);
    X509 *cert = PEM_read_bio_X509(certs, NULL, NULL, no_phrase), *more;
    EVP_PKEY *key = PEM_read_bio_PrivateKey(keys, NULL, NULL, no_phrase);
    const char *wrong = NULL;
    if (!cert)
        wrong = "no PEM certificate found";
    else if (!key)
        wrong = "--http-key must be its private key, in PEM format and without a passphrase";
    else if (X509_check_private_key(cert, key) != 1)
        wrong = "the private key does not match the certificate";
    else if (SSL_CTX_use_cert_and_key(tls, cert, key, NULL, 1) != 1)
        wrong = "its key or signature is too weak";
    while (!wrong && (more = PEM_read_bio_X509(certs, NULL, NULL, no_phrase))) {
        if (SSL_CTX_add1_chain_cert(tls, more) != 1)
            wrong = "a certificate in its chain is too weak";
        X509_free(more);
    }
    X509_free(cert);
    EVP_PKEY_free(key);
    BIO_free(certs);
    BIO_free(keys);
    ERR_clear_error();
    return wrong;
}

static int show(struct site *site, const char *chain, const char *key, struct err *err)
{
    if (str_equal(chain, site->chain))
        return 0;
    SSL_CTX *tls = SSL_CTX_new(TLS_server_method());
    check(tls && SSL_CTX_set_min_proto_version(tls, TLS1_2_VERSION) == 1);
    check(SSL_CTX_set_cipher_list(tls, "ECDHE+AESGCM:ECDHE+CHACHA20") == 1);
    check(SSL_CTX_set1_groups_list(tls, "X25519:P-256:P-384:P-521") == 1);
    SSL_CTX_set_session_cache_mode(tls, SSL_SESS_CACHE_OFF);
    const char *wrong = load(tls, chain, key);
    if (wrong) {
        SSL_CTX_free(tls);
        return err_set(err, ERR_INVALID, "%s", wrong);
    }
    SSL_CTX_free(site->tls);
    free(site->chain);
    site->tls = tls;
    site->chain = str_copy(chain);
    return 0;
}

static void forget_pem(char *pem)
{
    if (pem)
        explicit_bzero(pem, strlen(pem));
    free(pem);
}

static int show_users(struct site *site, struct err *err)
{
    const struct node_options *o = &site->daemon->options;
    char *chain = NULL, *key = NULL;
    const bool failed =
        text_file_read_trimmed(o->http_cert, PEM_MAX, &chain, err) < 0 ||
        text_file_read_trimmed(o->http_key ? o->http_key : o->http_cert, PEM_MAX, &key, err) < 0 ||
        show(site, chain, key, err) < 0;
    forget_pem(chain); /* it may hold the key too */
    forget_pem(key);
    return failed ? err_wrap(err, "--http-cert %.80s", o->http_cert) : 0;
}

/* The node's certificate with @names, in PEM. NULL: we lack the key that signed it. */
static char *sign_again(struct daemon *d, const char *names)
{
    cleanup_secret struct buf secret = BUF_INIT;
    struct cluster cluster;
    struct err err;
    EVP_PKEY *key = NULL;
    X509 *cert = NULL;
    char *pem = NULL;
    if (!d->store || !d->trust->keys || store_get(d->store, TABLE_CLUSTER, 1, &cluster) < 0)
        return NULL;
    if (keys_open_ca(d->trust->keys, &cluster, &secret, &err) == 0 &&
        cert_key_from_pem(secret.data, &key, &err) == 0 &&
        cert_from_pem(identity_cert(d->identity), &cert, &err) == 0 &&
        X509_verify(cert, key) == 1) {
        cert_rename(cert, names, key);
        pem = cert_to_pem(cert);
    }
    X509_free(cert);
    EVP_PKEY_free(key);
    record_release(&cluster_type, &cluster);
    return pem;
}

/* The file holds the names and the chain that our certificate was made from, then that one. */
static int show_members(struct site *site, struct err *err)
{
    struct daemon *d = site->daemon;
    const char *plain = identity_cert(d->identity), *key = identity_key(d->identity);
    if (!*plain)
        return 0;
    const char *issuers = str_or_empty(strstr(plain + 1, "-----BEGIN"));
    cleanup_free char *names = list_names(site);
    cleanup_free char *from = str_printf("%s\n%s", names, plain);
    cleanup_free char *path = str_printf("%s/http.crt", d->data_dir);
    cleanup_buf struct buf kept = BUF_INIT;
    if (file_read(path, PEM_MAX, &kept, err) == 0 && str_starts(str_or_empty(kept.data), from) &&
        str_ends(kept.data, issuers) && show(site, kept.data + strlen(from), key, err) == 0)
        return 0;
    cleanup_free char *cert = sign_again(d, names);
    if (!cert)
        return show(site, plain, key, err);
    cleanup_free char *all = str_printf("%s%s%s", from, cert, issuers);
    int rv = show(site, all + strlen(from), key, err);
    return rv < 0 ? rv : file_write_fast(path, all, strlen(all), 0644, err);
}

static void refresh(struct site *site)
{
    struct err err;
    if (clock_boot_ms() < site->next_look_ms)
        return;
    site->next_look_ms = clock_boot_ms() + LOOK_MS;
    int rv = site->daemon->options.http_cert && !site->members_only ? show_users(site, &err)
                                                                    : show_members(site, &err);
    if (rv < 0 && !site->warned)
        log_warn("http", "%s; keeping the last valid certificate", err.msg);
    site->warned = rv < 0;
}

void server_name_use_members(struct site *site)
{
    site->members_only = true;
}

bool server_name_has_tls(const struct site *site)
{
    return site->daemon->options.http_cert || !http_is_local_address(site->listen);
}

bool server_name_is_ready(struct site *site)
{
    if (!server_name_has_tls(site))
        return true;
    refresh(site);
    site->next_look_ms = 0; /* the state, with the CA's key, may be there for the first client */
    return site->tls != NULL;
}

struct ssl_st *server_name_new_tls(struct site *site)
{
    refresh(site);
    return SSL_new(site->tls);
}

int server_name_new(struct daemon *d, const char *listen, struct site **ret_site, struct err *err)
{
    const struct node_options *o = &d->options;
    if (o->http_key && !o->http_cert)
        return err_set(err, ERR_INVALID, "--http-key requires --http-cert");
    struct site *site = mem_alloc(1, sizeof(*site));
    site->daemon = d;
    site->listen = str_copy(listen);
    add_own_names(site);
    int rv = o->http_cert ? show_users(site, err) : 0;
    for (size_t i = 0; rv == 0 && i < o->http_names_n; i++)
        if (!add_name(site, o->http_names[i]))
            rv = err_set(err, ERR_INVALID,
                         "invalid --http-name '%.80s': expected a host name or address, without a "
                         "scheme or port",
                         o->http_names[i]);
    if (rv < 0)
        server_name_free(site);
    else
        *ret_site = site;
    return rv;
}

void server_name_free(struct site *site)
{
    for (size_t i = 0; i < site->names_n; i++)
        free(site->names[i]);
    SSL_CTX_free(site->tls);
    free(site->names);
    free(site->chain);
    free(site->listen);
    free(site);
}
