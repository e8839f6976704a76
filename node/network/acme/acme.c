/* SPDX-License-Identifier: Apache-2.0 */
#include "node/network/acme/acme.h"

#include "base/base.h"
#include "base/log.h"
#include "base/time/clock.h"
#include "cluster/pki/cert.h"
#include "node/network/acme/jws.h"
#include "node/network/acme/renewal.h"

#include <openssl/evp.h>
#include <pthread.h>

enum {
    NONCE_TRIES = 10,
    URL_MAX = 2000,
    DETAIL_SHOWN = 160, /* fits into an error, with its prefixes */
    DETAIL_LINE = 900,  /* fits into a line of the log */
    DETAIL_MAX = 4 * DETAIL_LINE,
};

const char *acme_url(const struct acme_settings *settings)
{
    return *str_or_empty(settings->url) ? settings->url : ACME_LETS_ENCRYPT;
}

static EVP_PKEY *account_key(const struct site_keys *keys)
{
    EVP_PKEY *key = NULL;
    check(cert_key_from_pem(keys->secrets.account_key, &key, NULL) == 0); /* we sealed it */
    return key;
}

char *acme_thumbprint(const struct site_keys *keys)
{
    EVP_PKEY *key = account_key(keys);
    cleanup_free char *jwk = jws_public_key(key);
    EVP_PKEY_free(key);
    return jws_hash(jwk);
}

const char *acme_text(const json_t *object, const char *key)
{
    return str_or_empty(json_string_value(json_object_get(object, key)));
}

static const char *problem_type(const json_t *problem)
{
    const char *colon = strrchr(acme_text(problem, "type"), ':');
    return colon ? colon + 1 : "error";
}

/* Let's Encrypt ends some problems with a long link, which the user must follow. */
static void log_detail(const char *detail)
{
    cleanup_free char *text = str_printf("%.*s", DETAIL_MAX, detail);
    for (unsigned char *at = (unsigned char *)text; *at; at++)
        if (*at < ' ' || *at > '~')
            *at = ' ';
    for (const char *rest = text; *rest;) {
        size_t len = strnlen(rest, DETAIL_LINE);
        const char *space = rest[len] ? memrchr(rest, ' ', len) : NULL;
        len = space ? (size_t)(space + 1 - rest) : len;
        log_warn("acme", "the CA says: %.*s", (int)len, rest);
        rest += len;
    }
}

int acme_problem(const json_t *problem, int code, struct err *err)
{
    const char *type = problem_type(problem);
    if (str_equal(type, "externalAccountRequired"))
        return err_set(
            err, code,
            "the CA requires an external account: run 'wherry ingress set --eab ID:KEY'");
    const char *detail = acme_text(problem, "detail");
    if (strlen(detail) <= DETAIL_SHOWN)
        return err_set(err, code, "CA error (%.30s): %s", type, detail);
    log_detail(detail);
    return err_set(err, code, "CA error (%.30s): %.*s... (full text in the leader's log)", type,
                   DETAIL_SHOWN, detail);
}

static int judge_answer(const struct acme *acme, struct err *err)
{
    int status = acme->answer.status;
    const char *type = problem_type(acme->json);
    int code = ERR_DENIED;
    if (status / 100 == 2)
        return 0;
    if (status >= 500 || str_equal(type, "badNonce") || str_equal(type, "orderNotReady"))
        code = ERR_UNAVAILABLE;
    else if (status == 429 || str_equal(type, "rateLimited"))
        code = ERR_BUSY;
    else if (status == 404 || str_equal(type, "accountDoesNotExist"))
        code = ERR_NOTFOUND;
    if (!*acme_text(acme->json, "type"))
        return err_set(err, code, "the CA returned HTTP status %d", status);
    return acme_problem(acme->json, code, err);
}

static int exchange(struct acme *acme, const char *method, const char *url, const char *body,
                    struct err *err)
{
    static const char *const headers[] = {"Content-Type: application/jose+json", NULL};
    const char *ca = acme->keys->issuer.acme.ca;
    cleanup_free char *to = str_copy(url);
    struct http_client_request request = {.url = to,
                                          .method = method,
                                          .headers = body ? headers : NULL,
                                          .body = body,
                                          .ca = ca,
                                          .only_ca = *str_or_empty(ca),
                                          .cancel = acme->cancel};
    http_client_answer_release(&acme->answer);
    json_decref(steal(&acme->json));
    acme->retry_after_ms = 0;
    if (!str_starts(to, "https://") || strlen(to) > URL_MAX)
        return err_set(
            err, ERR_DENIED,
            "cannot get a certificate: the CA's response is missing a required https URL");
    if (http_client_send(&request, &acme->answer, err) < 0) {
        err->code = ERR_UNAVAILABLE;
        return err_wrap(err, "the CA is unreachable");
    }
    acme->json = json_loadb(str_or_empty(acme->answer.body.data), acme->answer.body.len, 0, NULL);
    acme->retry_after_ms =
        renewal_retry_after_ms(http_client_header(&acme->answer, "retry-after"), clock_wall_ms());
    free(acme->nonce);
    acme->nonce = str_copy(http_client_header(&acme->answer, "replay-nonce"));
    return judge_answer(acme, err);
}

int acme_get(struct acme *acme, const char *url, struct err *err)
{
    return exchange(acme, "GET", url, NULL, err);
}

int acme_post(struct acme *acme, const char *url, const json_t *payload, struct err *err)
{
    cleanup_free char *to = str_copy(url);
    cleanup_free char *text = payload ? json_dumps(payload, JSON_COMPACT) : NULL;
    for (int tries = 1;; tries++) {
        const char *nonces = acme_text(acme->directory, "newNonce");
        int rv = acme->nonce ? 0 : exchange(acme, "HEAD", nonces, NULL, err);
        if (rv < 0)
            return rv;
        cleanup_free char *nonce = steal(&acme->nonce);
        cleanup_free char *body =
            jws_sign(acme->key, acme->account, str_or_empty(nonce), to, str_or_empty(text));
        rv = exchange(acme, "POST", to, body, err);
        if (rv == 0 || tries == NONCE_TRIES || !str_equal(problem_type(acme->json), "badNonce"))
            return rv;
    }
}

int acme_open(struct acme *acme, struct err *err)
{
    const char *url = acme_url(&acme->keys->issuer.acme);
    int rv = acme_get(acme, url, err);
    if (rv == ERR_UNAVAILABLE || rv == ERR_BUSY)
        return rv;
    if (!*acme_text(acme->json, "newOrder"))
        return err_set(err, ERR_UNAVAILABLE, "%.150s is not an ACME directory", url);
    acme->directory = steal(&acme->json);
    acme->key = account_key(acme->keys);
    return 0;
}

static int make_account(struct acme *acme, const char *url, json_t *contact, struct err *err)
{
    const char *id = str_or_empty(acme->keys->issuer.acme.eab_id);
    const struct bytes *mac_key = &acme->keys->secrets.eab_key;
    json_auto_t *payload = json_pack("{sb sO}", "termsOfServiceAgreed", 1, "contact", contact);
    if (*id) {
        cleanup_free char *binding = jws_bind(acme->key, id, mac_key->data, mac_key->len, url);
        json_object_set_new(payload, "externalAccountBinding", json_loads(binding, 0, NULL));
    }
    return acme_post(acme, url, payload, err);
}

int acme_login(struct acme *acme, struct err *err)
{
    /* Orders that begin together must not make an account each. */
    static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
    const char *url = acme_text(acme->directory, "newAccount");
    const char *email = str_or_empty(acme->keys->issuer.acme.email);
    json_auto_t *contact = *email ? json_pack("[s+]", "mailto:", email) : json_array();
    json_auto_t *existing = json_pack("{sb}", "onlyReturnExisting", 1);
    json_auto_t *update = json_pack("{sO}", "contact", contact);
    pthread_mutex_lock(&lock);
    int rv = acme_post(acme, url, existing, err); /* first: some bindings work only once */
    if (rv == ERR_NOTFOUND || rv == ERR_DENIED)
        rv = make_account(acme, url, contact, err);
    pthread_mutex_unlock(&lock);
    if (rv < 0)
        return rv;
    acme->account = str_copy(http_client_header(&acme->answer, "location"));
    if (!acme->account)
        return err_set(err, ERR_DENIED,
                       "cannot register an account: the CA did not return an account URL");
    json_t *known = json_object_get(acme->json, "contact");
    if (known ? !json_equal(known, contact) : *email != '\0')
        acme_post(acme, acme->account, update, &(struct err){0}); /* not worth a certificate */
    return 0;
}

void acme_release(struct acme *acme)
{
    EVP_PKEY_free(acme->key);
    json_decref(acme->directory);
    json_decref(acme->json);
    free(acme->nonce);
    free(acme->account);
    http_client_answer_release(&acme->answer);
}
